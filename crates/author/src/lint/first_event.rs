//! Finds code that reads only the first event of a run. A run receives all events since the previous run, and they are
//! not delivered again, so the remaining ones would be silently lost.

use std::collections::HashSet;

use oxc::ast::AstKind;
use oxc::ast::ast::{Argument, BindingPattern, Expression};
use oxc::semantic::{NodeId, Semantic};
use oxc::span::{GetSpan, Span};

/// The problem and its fix.
pub(crate) const PROBLEM: &str = "only the first event is read, and the others are lost: a run gets all events since the last one. Write \
                                  `for (const event of ctx.events) { … }`, and return the calls for all of them";

/// The location where the code reads the first event, if it never reads the remaining ones.
pub(crate) fn find(semantic: &Semantic<'_>) -> Option<Span> {
    let mut uses = Uses { semantic, seen: HashSet::new(), first: None, others: false };
    for node in semantic.nodes().iter() {
        match node.kind() {
            AstKind::StaticMemberExpression(member)
                if member.property.name.as_str() == "events" && is_context(&member.object) =>
            {
                uses.follow_list(node.id());
            }
            AstKind::BindingProperty(property)
                if property.key.static_name().is_some_and(|name| name == "events")
                    && uses.destructures_context(node.id()) =>
            {
                uses.follow_binding(&property.value);
            }
            _ => {}
        }
    }
    if uses.others { None } else { uses.first }
}

pub(super) fn is_context(object: &Expression<'_>) -> bool {
    object.get_identifier_reference().is_some_and(|object| matches!(object.name.as_str(), "ctx" | "context"))
}

fn is_zero(index: &Expression<'_>) -> bool {
    matches!(index, Expression::NumericLiteral(number) if number.value == 0.0)
}

struct Uses<'s, 'a> {
    semantic: &'s Semantic<'a>,
    seen: HashSet<NodeId>,
    /// Where the code first reads only the first event.
    first: Option<Span>,
    /// Whether it may read the others anywhere.
    others: bool,
}

impl<'a> Uses<'_, 'a> {
    /// Whether a property belongs to `const { events } = ctx` or `run({ events })`.
    fn destructures_context(&self, property: NodeId) -> bool {
        let nodes = self.semantic.nodes();
        match nodes.parent_kind(nodes.parent_id(property)) {
            AstKind::VariableDeclarator(declarator) => declarator.init.as_ref().is_some_and(is_context),
            kind => matches!(kind, AstKind::FormalParameter(_)),
        }
    }

    /// Follows the expression with this id, whose value is the list of events.
    fn follow_list(&mut self, id: NodeId) {
        if !self.seen.insert(id) {
            return;
        }
        let nodes = self.semantic.nodes();
        let parent = nodes.parent_id(id);
        let is_object = |object: &Expression<'_>| object.span() == nodes.kind(id).span();
        match nodes.kind(parent) {
            AstKind::ParenthesizedExpression(_)
            | AstKind::TSNonNullExpression(_)
            | AstKind::TSAsExpression(_)
            | AstKind::TSSatisfiesExpression(_) => self.follow_list(parent),
            AstKind::ComputedMemberExpression(member) if is_object(&member.object) && is_zero(&member.expression) => {
                self.first = self.first.or(Some(member.span));
            }
            AstKind::StaticMemberExpression(member) if member.property.name.as_str() == "length" => {}
            AstKind::StaticMemberExpression(member) if member.property.name.as_str() == "at" => {
                match nodes.parent_kind(parent) {
                    AstKind::CallExpression(call) if matches!(call.arguments.as_slice(), [Argument::NumericLiteral(at)] if at.value == 0.0) =>
                    {
                        self.first = self.first.or(Some(call.span));
                    }
                    _ => self.others = true,
                }
            }
            AstKind::VariableDeclarator(declarator) => self.follow_binding(&declarator.id),
            // parseEventLogs({ abi, logs: ctx.events }) returns a list again.
            AstKind::ObjectProperty(property) if property.key.static_name().is_some_and(|name| name == "logs") => {
                let call = nodes.parent_id(nodes.parent_id(parent));
                match nodes.kind(call) {
                    AstKind::CallExpression(_) => self.follow_list(call),
                    _ => self.others = true,
                }
            }
            _ => self.others = true,
        }
    }

    fn follow_binding(&mut self, pattern: &BindingPattern<'a>) {
        match pattern {
            BindingPattern::BindingIdentifier(name) => {
                let semantic = self.semantic;
                for reference in semantic.symbol_references(name.symbol_id()) {
                    self.follow_list(reference.node_id());
                }
            }
            BindingPattern::ArrayPattern(list) if list.elements.len() == 1 && list.rest.is_none() => {
                self.first = self.first.or(Some(list.span));
            }
            _ => self.others = true,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::lint::code::find;

    fn marked(body: &str) -> Option<String> {
        let code = format!("import {{ parseEventLogs }} from 'viem';\nexport default {{ run(ctx) {{ {body} }} }};");
        let found = find(&code).into_iter().find(|hazard| hazard.problem.contains("first event"))?;
        let line = code.lines().nth(found.line? as usize - 1)?;
        let columns = found.columns?;
        Some(line.chars().skip(columns.start).take(columns.len()).collect())
    }

    #[test]
    fn reading_only_the_first_event_is_reported() {
        for (body, position) in [
            ("return pay(ctx.events[0]);", "ctx.events[0]"),
            ("if (ctx.events.length === 0) return; const { data } = ctx.events[0]!;", "ctx.events[0]"),
            ("const { events } = ctx; return pay(events.at(0));", "events.at(0)"),
            ("const [event] = ctx.events; return pay(event);", "[event]"),
            ("const logs = parseEventLogs({ abi, logs: ctx.events }); return pay(logs[0].args);", "logs[0]"),
            ("const [log] = parseEventLogs({ abi, logs: ctx.events });", "[log]"),
            ("return pay(ctx.events?.[0]);", "ctx.events?.[0]"),
        ] {
            assert_eq!(marked(body).as_deref(), Some(position), "{body}");
        }
    }

    #[test]
    fn code_that_reads_all_events_is_fine() {
        for body in [
            "for (const event of ctx.events) pay(event);",
            "const newest = ctx.events[0]; return ctx.events.map(pay);",
            "const logs = parseEventLogs({ abi, logs: ctx.events }); log(logs[0]); return logs.map(pay);",
            "return pay(ctx.events);",
            "const [first, ...others] = ctx.events;",
            "return pay(ctx.events.at(-1));",
            "const mine = { events: [1] }; return mine.events[0];",
            "const { events } = mine; return events[0];",
            "var events = events; return ctx.chain(1);",
        ] {
            assert_eq!(marked(body), None, "{body}");
        }
    }
}
