//! Finds the `return` whose value is not a list of calls. The sandbox only sees the value, and names the call and its
//! field: `calls[0].value: 5 is not a bigint`.

use oxc::allocator::Allocator;
use oxc::ast::AstKind;
use oxc::ast::ast::{ArrayExpressionElement, Expression, ObjectPropertyKind};
use oxc::parser::Parser;
use oxc::semantic::{NodeId, Semantic, SemanticBuilder};
use oxc::span::{GetSpan, SourceType, Span};

/// How likely a returned value is the one that was refused.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Likelihood {
    /// The code alone does not show it.
    Possible,
    Certain,
}

/// The location in the code; `None` if it is ambiguous.
#[must_use]
pub(crate) fn locate(code: &str, message: &str) -> Option<Span> {
    let allocator = Allocator::default();
    let parsed = Parser::new(&allocator, code, SourceType::ts()).parse();
    if !parsed.diagnostics.is_empty() {
        return None;
    }
    let semantic = SemanticBuilder::new().with_build_nodes(true).build(&parsed.program).semantic;
    let suspects: Vec<(Likelihood, Span)> = semantic
        .nodes()
        .iter()
        .filter_map(|node| {
            let (value, whole) = match node.kind() {
                AstKind::ReturnStatement(statement) => (statement.argument.as_ref()?, statement.span),
                AstKind::ArrowFunctionExpression(arrow) => {
                    let value = arrow.get_expression()?;
                    (value, value.span())
                }
                _ => return None,
            };
            if is_in_run_function(&semantic, node.id()) { suspect(value, whole, message) } else { None }
        })
        .collect();
    let highest = suspects.iter().map(|(likelihood, _)| *likelihood).max()?;
    let mut likely = suspects.into_iter().filter(|(likelihood, _)| *likelihood == highest);
    let (_, span) = likely.next()?;
    likely.next().is_none().then_some(span)
}

/// Whether the function around a `return`, or this arrow function itself, is the workflow's `run`.
fn is_in_run_function(semantic: &Semantic<'_>, id: NodeId) -> bool {
    let nodes = semantic.nodes();
    let mut around = std::iter::once(id).chain(nodes.ancestor_ids(id));
    let function =
        around.find(|id| matches!(nodes.kind(*id), AstKind::Function(_) | AstKind::ArrowFunctionExpression(_)));
    let Some(function) = function else { return false };
    if let AstKind::Function(function) = nodes.kind(function)
        && function.id.as_ref().is_some_and(|name| name.name.as_str() == "run")
    {
        return true;
    }
    match nodes.parent_kind(function) {
        AstKind::ObjectProperty(property) => property.key.is_specific_static_name("run"),
        AstKind::ObjectMethodProperty(method) => method.key.is_specific_static_name("run"),
        AstKind::VariableDeclarator(declarator) => {
            declarator.id.get_binding_identifier().is_some_and(|name| name.name.as_str() == "run")
        }
        _ => false,
    }
}

/// Whether the message can be about this value, and the part of it that is wrong.
fn suspect(value: &Expression<'_>, whole: Span, message: &str) -> Option<(Likelihood, Span)> {
    let value = value.get_inner_expression();
    let Some((index, field)) = call(message) else {
        // Not a list at all.
        return match value {
            Expression::ArrayExpression(_) | Expression::NullLiteral(_) => None,
            Expression::ObjectExpression(_) | Expression::StringLiteral(_) | Expression::BooleanLiteral(_) => {
                Some((Likelihood::Certain, whole))
            }
            _ => Some((Likelihood::Possible, whole)),
        };
    };
    let Expression::ArrayExpression(list) = value else {
        let is_nothing = value.is_null_or_undefined();
        return (!is_nothing).then_some((Likelihood::Possible, whole));
    };
    let is_spread = |element: &ArrayExpressionElement<'_>| matches!(element, ArrayExpressionElement::SpreadElement(_));
    if list.elements.iter().take(index + 1).any(is_spread) {
        return Some((Likelihood::Possible, whole));
    }
    let element = list.elements.get(index)?.as_expression()?.get_inner_expression();
    let Expression::ObjectExpression(object) = element else { return Some((Likelihood::Possible, element.span())) };
    let mut named = None;
    for property in &object.properties {
        match property {
            ObjectPropertyKind::SpreadProperty(_) => return Some((Likelihood::Possible, object.span)),
            ObjectPropertyKind::MethodProperty(method) if method.key.is_specific_static_name(field) => {
                return Some((Likelihood::Possible, method.span));
            }
            ObjectPropertyKind::ObjectProperty(property) if property.key.is_specific_static_name(field) => {
                named = Some(property)
            }
            ObjectPropertyKind::MethodProperty(_) | ObjectPropertyKind::ObjectProperty(_) => {}
        }
    }
    match named {
        Some(property) => likelihood(field, &property.value).map(|likelihood| (likelihood, property.span)),
        // Only `to` is required.
        None => (field == "to").then_some((Likelihood::Certain, object.span)),
    }
}

/// Whether a field's value can be the refused one; `None` if it is right.
fn likelihood(field: &str, value: &Expression<'_>) -> Option<Likelihood> {
    match (field, value.get_inner_expression()) {
        ("value", Expression::BigIntLiteral(_)) => None,
        ("to" | "data", Expression::StringLiteral(_)) | ("value", Expression::UnaryExpression(_)) => {
            Some(Likelihood::Possible)
        }
        (_, value) if value.is_literal() => Some(Likelihood::Certain),
        _ => Some(Likelihood::Possible),
    }
}

/// Index and field in a message such as `calls[0].value: …`; no field if the whole call is wrong.
fn call(message: &str) -> Option<(usize, &str)> {
    let (index, rest) = message.strip_prefix("calls[")?.split_once(']')?;
    let field = rest.strip_prefix('.').and_then(|rest| rest.split(':').next()).unwrap_or_default();
    Some((index.parse().ok()?, field))
}

#[cfg(test)]
mod tests {
    use crate::trial::bad_return::locate;

    fn marked<'c>(code: &'c str, message: &str) -> Option<&'c str> {
        let span = locate(code, message)?;
        code.get(span.start as usize..span.end as usize)
    }

    const VALUE: &str = "calls[0].value: 5 is not a bigint from 0 to 2^256 - 1";

    #[test]
    fn the_refused_field_is_found_among_several_returns() {
        let code = "
            const double = (x) => { return x * 2; };
            export default { async run(ctx) {
                if (ctx.slot === 0n) return;
                if (ctx.slot === 1n) return [{ to: a, value: 5n }];
                const told = [1].map((x) => { return x; });
                return [{ to: a, value: 5 }];
            } };";
        assert_eq!(marked(code, VALUE), Some("value: 5"));
        assert_eq!(marked(&code.replace("value: 5 }", "value: amount }"), VALUE).map(str::len), Some(13));
        assert_eq!(marked(code, "calls[1].value: 5 is not a bigint"), None);
    }

    #[test]
    fn a_value_from_elsewhere_is_marked_where_it_is_returned() {
        let code = "export default { run: () => { const calls = f(); if (!calls) return []; return calls; } };";
        assert_eq!(marked(code, VALUE), Some("return calls;"));
        let two = code.replace("return [];", "return other;");
        assert_eq!(marked(&two, VALUE), None, "either may be it");
        assert_eq!(
            marked("export default { run: () => [{ to: 5 }] };", "calls[0].to: 5 is not an address"),
            Some("to: 5")
        );
        let object = "async function run() { return { to: 5 }; }\nexport default { run };";
        assert_eq!(marked(object, "run must return an array of calls or nothing, not x"), Some("return { to: 5 };"));
        assert_eq!(marked("{", VALUE), None);
    }
}
