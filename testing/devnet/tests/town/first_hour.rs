//! An author's first hour: from nothing to an executed workflow with the commands that the network prints, and what
//! follows.

use super::town::{Town, installed, published};
use serde_json::json;

/// `town` is that of the account for which they are printed.
pub fn the_printed_commands_lead_to_an_executed_workflow(town: &Town) {
    let (mut place, mut id) = ("", 0);
    for command in &town.commands {
        if let Some(to) = command.strip_prefix("cd ") {
            place = to;
            // The template is due every five minutes, which is too long for this test.
            town.edit(place, "*/5 * * * *", "* * * * *");
            continue;
        }
        // The terminal is not interactive.
        if command.contains(" publish ") {
            id = published(&town.done(place, &format!("{command} --yes")));
        } else {
            town.done(place, command);
        }
    }
    let status = town.eventually("its first execution", || {
        let status = town.json(place, &format!("ditto-operator workflow status {id} --json"));
        (status["executed"].as_u64()? > 0 && status["executions"][0]["ended"] == "succeeded").then_some(status)
    });
    assert_eq!((&status["name"], &status["state"]), (&json!("my-workflow"), &json!("active")), "{status:#}");
    assert_eq!(status["run"]["works"], true, "{status:#}");

    // The operator reports the same to authors.
    let told = town.eventually("what the operator tells", || {
        let told = town.json(place, &format!("ditto-operator workflow status {id} --json --operator {}", town.page));
        told["runs"].as_array().is_some_and(|runs| runs.iter().any(|run| run["state"] == "executed")).then_some(told)
    });
    assert!(told["runs"].as_array().unwrap().len() <= 8);

    browse(town, id);
}

/// Opens the page in a browser, if one is installed. Otherwise, checks its text.
fn browse(town: &Town, id: u64) {
    let place = "my-workflow";
    // A name that tries to inject HTML.
    let evil = "<img src=x onerror=document.title=1>";
    let published = format!("ditto-operator workflow publish --key {} --yes --set 'name=\"{evil}\"'", town.key());
    // A renamed copy would pay twice, so `--yes` is not enough.
    let refused = town.sh(place, &published);
    let told = super::said(&refused);
    assert!(!refused.status.success() && told.contains("`--beside`"), "{told}");
    let told = town.done(place, &format!("{published} --beside"));
    assert!(told.contains(&format!("workflow {id} (my-workflow) of this account does the same")), "{told}");

    let page = format!("{}/account/{}", town.page, town.account);
    let Some(browser) = installed(&["chromium", "chromium-browser", "google-chrome"]) else {
        let text = town.done("", &format!("curl -sf {page}"));
        assert!(text.contains("&lt;img src=x") && !text.contains("<img"), "{text}");
        return;
    };
    let profile = town.dir.path().join("browser");
    let root = std::process::Command::new("id").arg("-u").output().is_ok_and(|user| user.stdout == b"0\n");
    let line = format!(
        "{} --headless --disable-gpu --disable-quic --no-first-run --disable-background-networking --disable-component-update \
         --disable-sync {} --user-data-dir={} --window-size=390,844 --dump-dom {page}",
        browser.display(),
        if root { "--no-sandbox" } else { "" },
        profile.display()
    );
    let dom = String::from_utf8(town.sh("", &line).stdout).unwrap();
    assert!(dom.contains("my-workflow") && dom.contains("<title>Workflows of an account</title>"), "{dom}");
    assert!(dom.contains("&lt;img src=x") && !dom.contains("<img") && !dom.contains("<script"), "{dom}");
}
