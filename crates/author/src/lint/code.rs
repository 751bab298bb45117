//! Finds probable mistakes in the code: names that runs do not have, mistyped addresses, numbers that lose digits.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use ditto_config::address::mistyped;
use ditto_evaluator::Code;
use oxc::allocator::Allocator;
use oxc::ast::AstKind;
use oxc::ast::ast::{Argument, Expression, UnaryOperator};
use oxc::parser::Parser;
use oxc::semantic::{Reference, Semantic, SemanticBuilder};
use oxc::span::{GetSpan, SourceType, Span};

use crate::lint::{Hazard, Severity, first_event, location, unawaited};
use crate::model::bundle::libraries;
use crate::model::foreign_packages;

/// The module that removes everything but the language from a run. It lists the names that stay.
const LOCKDOWN: &str = include_str!("../../../sandbox/src/sdk/lockdown.js");
/// Replacements for commonly used globals that a run does not have.
const INSTEAD: [(&str, &str); 8] = [
    ("fetch", "a run reads chains and nothing else, so that all operators see the same"),
    ("Intl", "format numbers with formatUnits of viem, and dates by hand"),
    ("process", "a workflow's arguments are set under [args]"),
    ("require", "import at the top of the file"),
    ("setTimeout", "there is nothing to wait for: end, and be due again"),
    ("Buffer", "viem has hexToBytes, bytesToHex and concat"),
    ("TextEncoder", "viem has stringToHex and hexToString"),
    ("crypto", "viem has keccak256; `Math.random` is the same for all operators"),
];

/// Names that other services provide to scripts, with Ditto's replacements.
const ELSEWHERE: [(&str, &str); 6] = [
    ("storage", "use `ctx.state`, with `state = true` in the manifest; `interval` and `count` limit how often it acts"),
    ("secrets", "everybody can see a workflow's input, so it has no secrets"),
    ("userArgs", "they are `ctx.args`"),
    ("gelatoArgs", "write the chain's id into the arguments, and read it from `ctx.args`"),
    ("multiChainProvider", "read with `ctx.chain(id)`"),
    ("provider", "read with `ctx.chain(id)`"),
];

/// Globals that libraries name in their branches for other platforms.
const PLATFORM: [&str; 4] = ["self", "window", "global", "define"];

static GLOBALS: LazyLock<BTreeSet<&'static str>> = LazyLock::new(|| {
    let list = LOCKDOWN.split_once("new Set([").and_then(|(_, rest)| rest.split_once(']')).map_or("", |(list, _)| list);
    list.split('"').skip(1).step_by(2).collect()
});

/// Checks a source that compiles.
#[cfg(test)]
pub(crate) fn find(code: &str) -> Vec<Hazard> {
    find_with_libraries(code, &|_| false)
}

/// The hazards in the code. The lines of libraries only get warnings about missing globals, because most of them never run.
pub(crate) fn find_with_libraries(code: &str, is_library: &dyn Fn(u32) -> bool) -> Vec<Hazard> {
    let mut missing_in_libraries = BTreeSet::new();
    let allocator = Allocator::default();
    let Some(semantic) = analyse(&allocator, code) else { return Vec::new() };
    let scoping = semantic.scoping();
    let nodes = semantic.nodes();
    let mut found = Vec::new();
    for (name, references) in scoping.root_unresolved_references() {
        let name = name.as_str();
        if GLOBALS.contains(name) || name == "arguments" {
            continue;
        }
        let values: Vec<_> =
            references.iter().map(|id| scoping.get_reference(*id)).filter(|reference| !reference.is_type()).collect();
        let (foreign, values): (Vec<_>, Vec<_>) = values.into_iter().partition(|reference| {
            location::line_and_columns(code, nodes.kind(reference.node_id()).span()).0.is_some_and(is_library)
        });
        let is_test = |reference: &&Reference| {
            let parent = nodes.parent_kind(reference.node_id());
            matches!(parent, AstKind::UnaryExpression(unary) if unary.operator == UnaryOperator::Typeof)
        };
        if !foreign.is_empty() && !foreign.iter().any(is_test) && !PLATFORM.contains(&name) {
            missing_in_libraries.insert(name);
        }
        // Code that tests whether the name exists can work without it.
        if values.iter().any(is_test) {
            continue;
        }
        let Some(first) = values.first() else { continue };
        // `require("node-cron")`
        let package = match nodes.parent_kind(first.node_id()) {
            AstKind::CallExpression(call) if name == "require" => call.arguments.first(),
            _ => None,
        };
        let habit = package.and_then(|package| match package {
            Argument::StringLiteral(package) => package.value.as_str().and_then(foreign_packages::instead_of),
            _ => None,
        });
        let usual = INSTEAD.iter().find(|(global, _)| *global == name).map(|(_, instead)| *instead);
        let instead = habit.or(usual).unwrap_or("a run has JavaScript, @ditto/workflow and viem");
        let (severity, effect) =
            if PLATFORM.contains(&name) { (Severity::Warning, "may") } else { (Severity::Error, "will") };
        let problem = format!("`{name}` does not exist in a run, so this line {effect} throw: {instead}");
        found.push(hazard_at(code, nodes.kind(first.node_id()).span(), severity, problem));
    }
    for node in nodes.iter() {
        match node.kind() {
            AstKind::StringLiteral(literal) => {
                let problem = literal.value.as_str().and_then(mistyped);
                found.extend(problem.map(|problem| hazard_at(code, literal.span, Severity::Error, problem)));
            }
            AstKind::NumericLiteral(literal) => {
                let raw = literal.raw.map_or("", |raw| raw.as_str()).replace('_', "");
                if raw.parse::<u128>().is_ok_and(|exact| exact != literal.value as u128) {
                    let problem = format!("{raw} is beyond 2^53 and becomes {}: write {raw}n", literal.value as u128);
                    found.push(hazard_at(code, literal.span, Severity::Error, problem));
                }
            }
            AstKind::CallExpression(call) if call.arguments.len() > 1 && formats_by_locale(&call.callee) => {
                let (severity, problem) = if code.contains("timeZone") {
                    (
                        Severity::Error,
                        "a run ignores `timeZone`, and has only UTC: compute with the UTC methods of `Date`",
                    )
                } else {
                    (
                        Severity::Warning,
                        "a run ignores the locale and the options of this function: format the value by hand",
                    )
                };
                found.push(hazard_at(code, call.span, severity, problem.to_owned()));
            }
            AstKind::StaticMemberExpression(member) => {
                let is_on_context = first_event::is_context(&member.object);
                let name = member.property.name.as_str();
                let missing = ELSEWHERE.iter().find(|(property, _)| is_on_context && *property == name);
                found.extend(missing.map(|(_, instead)| {
                    let problem = format!("`{name}` does not exist in a run: {instead}");
                    hazard_at(code, member.property.span, Severity::Warning, problem)
                }));
            }
            _ => {}
        }
    }
    let first = first_event::find(&semantic);
    found.extend(first.map(|span| risk_at(code, span, Code::FirstEventOnly, first_event::PROBLEM)));
    let unawaited = unawaited::find(&semantic).into_iter();
    found.extend(unawaited.map(|(span, severity, problem)| hazard_at(code, span, severity, problem)));
    found.extend(timestamps_in_milliseconds(code));
    found.retain(|hazard| !hazard.line.is_some_and(is_library));
    let library = libraries::in_words(code).unwrap_or_else(|| "a library".to_owned());
    found.extend(missing_in_libraries.into_iter().map(|name| {
        let problem =
            format!("{library} refers to `{name}`, which does not exist in a run: test the functions that you use");
        Hazard::new(Severity::Warning, Code::CodeMistake, problem)
    }));
    found.sort_by_key(|hazard| (hazard.line, hazard.problem.clone()));
    found
}

/// The code's syntax tree and scopes, unless it has a syntax error.
fn analyse<'a>(allocator: &'a Allocator, code: &'a str) -> Option<Semantic<'a>> {
    let parsed = Parser::new(allocator, code, SourceType::ts()).parse();
    if !parsed.diagnostics.is_empty() {
        return None;
    }
    Some(SemanticBuilder::new().with_build_nodes(true).build(allocator.alloc(parsed.program)).semantic)
}

/// Whether this is `toLocaleString` or one of its variants, which a run replaces by ones without options.
fn formats_by_locale(callee: &Expression<'_>) -> bool {
    let name = callee.as_member_expression().and_then(|member| member.static_property_name()?.as_str());
    matches!(name, Some("toLocaleString" | "toLocaleDateString" | "toLocaleTimeString"))
}

/// The missing `await` in this line, which may be why it threw.
#[must_use]
pub(crate) fn unawaited_in(code: &str, line: u32) -> Option<String> {
    let allocator = Allocator::default();
    let semantic = analyse(&allocator, code)?;
    let here = unawaited::find(&semantic)
        .into_iter()
        .filter(|(span, ..)| location::line_and_columns(code, *span).0 == Some(line));
    here.map(|(.., problem)| problem).min()
}

/// Finds lines that use the run's time, which is in milliseconds, as a contract's time: `BigInt(ctx.timestamp) +
/// 600n` is fifty thousand years ahead.
fn timestamps_in_milliseconds(code: &str) -> Vec<Hazard> {
    let mut start = 0;
    let mut found = Vec::new();
    for line in code.split_inclusive('\n') {
        if let Some(location) = line.find("BigInt(ctx.timestamp")
            && !["1000", "1_000", "1e3"].iter().any(|unit| line.contains(unit))
        {
            let from = start + location as u32;
            let span = Span::new(from, from + "BigInt(ctx.timestamp".len() as u32);
            let problem =
                "`ctx.timestamp` is in milliseconds, but contracts use seconds: write BigInt(ctx.timestamp / 1000)";
            found.push(risk_at(code, span, Code::WrongUnit, problem));
        }
        start += line.len() as u32;
    }
    found
}

fn hazard_at(code: &str, span: Span, severity: Severity, problem: String) -> Hazard {
    let (line, columns) = location::line_and_columns(code, span);
    Hazard { severity, code: Code::CodeMistake, problem, line, columns: Some(columns) }
}

fn risk_at(code: &str, span: Span, risk: Code, problem: &str) -> Hazard {
    Hazard { code: risk, ..hazard_at(code, span, Severity::Warning, problem.to_owned()) }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn the_list_of_allowed_globals_is_found() {
        assert!(GLOBALS.contains("BigInt") && GLOBALS.contains("console") && !GLOBALS.contains("Intl"));
    }

    #[test]
    fn missing_globals_are_reported_with_their_location() {
        let code = "import { x } from 'viem';\nconst now = new Date();\nexport default { run() {\n  return x(Intl.NumberFormat, now);\n} };";
        let found = find(code);
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].problem.starts_with("`Intl` does not exist"), "{found:?}");
        assert_eq!((found[0].line, found[0].columns.clone()), (Some(4), Some(11..15)));
        for fine in [
            "type A = Foo; const b = (c: Bar) => c;",
            "const a = typeof Intl === 'undefined' ? 1 : Intl;",
            "function f() { return arguments.length + Number('1'); }",
            "const fetch = () => 1; fetch();",
            "const o = { fetch: 1 }; o.fetch;",
        ] {
            assert_eq!(find(fine), [], "{fine}");
        }
    }

    #[test]
    fn a_package_that_refers_to_a_missing_global_is_named() {
        let found = find_with_libraries("// From npm: @some/sdk\nconst a = () => new URL('');\n", &|line| line <= 2);
        assert_matches!(&found[..], [one] if one.problem.starts_with("the package @some/sdk refers to `URL`"), "{found:?}");
    }

    #[test]
    fn apis_of_other_services_are_reported_with_replacements() {
        let result_of = |code: &str| find(code).into_iter().map(|hazard| hazard.problem).collect::<Vec<_>>().join(" ");
        let storage = result_of("export default { async run(ctx) { await ctx.storage.get('last'); } };");
        assert!(storage.starts_with("`storage` does not exist") && storage.contains("`interval`"), "{storage}");
        let cron = result_of("const cron = require('node-cron');");
        assert!(cron.starts_with("`require` does not exist") && cron.contains("[[triggers]]"), "{cron}");
        let deadline = "export default { run(ctx) { const deadline = BigInt(ctx.timestamp) + 600n; } };";
        assert!(result_of(deadline).contains("milliseconds"), "{}", result_of(deadline));
        for fine in
            ["const own = { storage: 1 }; own.storage;", "const ctx = { timestamp: 1 }; BigInt(ctx.timestamp / 1000);"]
        {
            assert_eq!(result_of(fine), "", "{fine}");
        }
    }

    #[test]
    fn an_ignored_time_zone_is_reported() {
        for code in [
            "new Date().toLocaleString('en-US', { timeZone: 'America/New_York' });",
            "const options = { timeZone: 'Europe/Berlin' }; new Date()?.toLocaleTimeString(undefined, options);",
        ] {
            let found = find(code);
            assert_matches!(&found[..], [one] if one.severity == Severity::Error && one.problem.contains("`timeZone`"),
                "{found:?}");
        }
        assert_eq!(find("(1.5).toLocaleString('de', { minimumFractionDigits: 2 });")[0].severity, Severity::Warning);
        assert_eq!(find("new Date().toLocaleString();"), []);
    }

    #[test]
    fn imprecise_numbers_and_mistyped_addresses_are_reported() {
        let found =
            find("const id = BigInt(9007199254740993);\nconst to = '0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96046';");
        let problems: Vec<&str> = found.iter().map(|hazard| hazard.problem.as_str()).collect();
        assert!(problems[0].contains("becomes 9007199254740992: write 9007199254740993n"), "{problems:?}");
        assert!(problems[1].contains("is mistyped"), "{problems:?}");
        assert_eq!(find("const a = [9007199254740993n, 1e18, 1.5, 0x10, 1_000];"), []);
    }
}
