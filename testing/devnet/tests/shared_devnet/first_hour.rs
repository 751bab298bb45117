//! An author's first hour: from nothing to an executed workflow with the commands that the network prints, and the
//! next steps.

use super::harness::{SharedDevnet, installed, published};
use serde_json::json;

/// `shared` must have the account for which the commands are printed.
pub fn the_printed_commands_lead_to_an_executed_workflow(shared: &SharedDevnet) {
    let (mut dir, mut id) = ("", 0);
    for command in &shared.commands {
        if let Some(to) = command.strip_prefix("cd ") {
            dir = to;
            // The template is due every five minutes, which is too long for this test.
            shared.edit(dir, "*/5 * * * *", "* * * * *");
            continue;
        }
        // The terminal is not interactive.
        if command.contains(" publish ") {
            id = published(&shared.done(dir, &format!("{command} --yes")));
        } else {
            shared.done(dir, command);
        }
    }
    let status = shared.eventually("its first execution", || {
        let status = shared.json(dir, &format!("ditto-operator workflow status {id} --json"));
        (status["executed"].as_u64()? > 0 && status["executions"][0]["ended"] == "succeeded").then_some(status)
    });
    assert_eq!((&status["name"], &status["state"]), (&json!("my-workflow"), &json!("active")), "{status:#}");
    assert_eq!(status["run"]["works"], true, "{status:#}");

    // The operator reports the same to authors.
    let report = shared.eventually("the operator's report", || {
        let report =
            shared.json(dir, &format!("ditto-operator workflow status {id} --json --operator {}", shared.page));
        report["runs"]
            .as_array()
            .is_some_and(|runs| runs.iter().any(|run| run["state"] == "executed"))
            .then_some(report)
    });
    assert!(report["runs"].as_array().unwrap().len() <= 8);

    browse(shared, id);
}

/// Opens the page in a browser, if one is installed. Otherwise, checks its text.
fn browse(shared: &SharedDevnet, id: u64) {
    let directory = "my-workflow";
    // A name that tries to inject HTML.
    let evil = "<img src=x onerror=document.title=1>";
    let published = format!("ditto-operator workflow publish --key {} --yes --set 'name=\"{evil}\"'", shared.key());
    // A renamed copy would pay twice, so `--yes` is not enough.
    let refused = shared.sh(directory, &published);
    let printed = super::said(&refused);
    assert!(!refused.status.success() && printed.contains("`--accept duplicate`"), "{printed}");
    let printed = shared.done(directory, &format!("{published} --accept duplicate"));
    assert!(printed.contains(&format!("workflow {id} (my-workflow) of this account does the same")), "{printed}");

    let page = format!("{}/account/{}", shared.page, shared.account);
    let Some(browser) = installed(&["chromium", "chromium-browser", "google-chrome"]) else {
        let text = shared.done("", &format!("curl -sf {page}"));
        assert!(text.contains("&lt;img src=x") && !text.contains("<img"), "{text}");
        return;
    };
    let profile = shared.dir.path().join("browser");
    let root = std::process::Command::new("id").arg("-u").output().is_ok_and(|user| user.stdout == b"0\n");
    let line = format!(
        "{} --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update \
         --disable-sync {} --user-data-dir={} --window-size=390,844 --dump-dom {page}",
        browser.display(),
        if root { "--no-sandbox" } else { "" },
        profile.display()
    );
    let dom = String::from_utf8(shared.sh("", &line).stdout).unwrap();
    assert!(dom.contains("my-workflow") && dom.contains("<title>Workflows of an account</title>"), "{dom}");
    assert!(dom.contains("&lt;img src=x") && !dom.contains("<img") && dom.matches("<script").count() == 1, "{dom}");
}
