//! Processes and descriptors: nothing stays behind, and dead processes are replaced.

use crate::{alone, children_of, support::*};

#[test]
fn two_hundred_runs_leave_nothing_behind() {
    let _alone = alone();
    let sandbox = sandbox(1);
    sandbox.run_blocking(body(""), none());
    let fds = || std::fs::read_dir("/proc/self/fd").unwrap().count();
    // A template's socket, process and supervision, for each of the two codes.
    let before = fds() + 6;
    for index in 0..200 {
        let code = if index % 20 == 0 { "throw 1;" } else { "return [{ to: ctx.account }];" };
        sandbox.run_blocking(body(code), none());
    }
    let zygotes = children_of(std::process::id());
    // Processes that could make another run of the second code stay for a moment.
    wait_until(|| zygotes.iter().all(|zygote| children_of(*zygote).len() <= 2));
    // The worker closes a process's descriptors after it has killed it, so the process may be gone first.
    wait_until(|| fds() <= before + 2);
    // The forks of a template are also the zygote's children, so only the templates of the two codes remain.
    let grandchildren: Vec<u32> = zygotes.iter().flat_map(|zygote| children_of(*zygote)).collect();
    assert!(grandchildren.len() <= 2, "{grandchildren:?} remain");
    for template in grandchildren {
        let count = std::fs::read_dir(format!("/proc/{template}/fd")).map(|list| list.count()).unwrap_or(0);
        assert!(count <= 1, "a template has {count} descriptors");
        assert_eq!(children_of(template), [] as [u32; 0]);
    }
    for zygote in zygotes {
        let count = std::fs::read_dir(format!("/proc/{zygote}/fd")).map(|list| list.count()).unwrap_or(0);
        assert!(count < 12, "the zygote has {count} descriptors");
    }
}

#[test]
fn a_dead_zygote_is_replaced_and_loses_no_job() {
    let _alone = alone();
    let before = measured("ditto_sandbox_zygotes_lost_total");
    let sandbox = sandbox(1);
    sandbox.run_blocking(body(""), none());
    for lost in 1..=2 {
        for zygote in children_of(std::process::id()) {
            // SAFETY: a process that this test's process started.
            unsafe { libc::kill(zygote as i32, libc::SIGKILL) };
        }
        let report = sandbox.run_blocking(body("return [{ to: ctx.account }];"), none());
        assert_eq!(report.outcome.kind(), "calls");
        // A child that was forked earlier may have run it before the loss was noticed.
        wait_until(|| {
            measured("ditto_sandbox_zygotes_lost_total") >= before + f64::from(lost)
                && measured("ditto_sandbox_zygotes") > 0.5
        });
    }
    sandbox.shutdown();
    assert!(measured("ditto_sandbox_zygotes").abs() < 0.5, "an ended sandbox has no zygotes");
}

#[test]
fn a_subreaper_host_reaps_the_children_of_a_dead_zygote() {
    let _alone = alone();
    wait_until(|| children_of(std::process::id()).is_empty());
    // As the first process of a container does.
    //
    // SAFETY: sets a flag of this process; touches no memory.
    assert_eq!(unsafe { libc::prctl(libc::PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }, 0);
    let sandbox = sandbox(1);
    let job = body("return [{ to: ctx.account }];");
    for _ in 0..2 {
        assert_eq!(sandbox.run_blocking(job.clone(), none()).outcome.kind(), "calls");
    }
    let zygote = children_of(std::process::id())[0];
    // Its template stays.
    wait_until(|| !children_of(zygote).is_empty());
    // SAFETY: a process that this test's process started.
    unsafe { libc::kill(zygote as i32, libc::SIGKILL) };
    wait_until(|| !children_of(std::process::id()).contains(&zygote));
    assert_eq!(sandbox.run_blocking(job, none()).outcome.kind(), "calls");
    assert_eq!(children_of(std::process::id()).len(), 1, "the dead zygote's processes remain");
    // SAFETY: as above.
    assert_eq!(unsafe { libc::prctl(libc::PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0) }, 0);
}
