//! Finds promises that are used as if they were their values, because an `await` is missing. JavaScript compares a
//! promise without an error, so `if (price > limit) return []` never returns, and the run pays.

use std::collections::HashSet;

use oxc::ast::AstKind;
use oxc::ast::ast::{BindingPattern, Expression, IdentifierReference, TSType, TSTypeName};
use oxc::semantic::{NodeId, Semantic};
use oxc::span::{GetSpan, Span};

use crate::lint::Severity;

/// The functions of a chain. All return promises.
const READS: [&str; 16] = [
    "readContract",
    "simulateContract",
    "readContracts",
    "multicall",
    "simulateCalls",
    "estimateGas",
    "estimateContractGas",
    "estimateMaxCost",
    "call",
    "getBalance",
    "getCode",
    "getStorageAt",
    "getBlockNumber",
    "getBlock",
    "getGasPrice",
    "getLogs",
];
/// The functions of `@ditto/workflow` that return promises.
const PRICES: [&str; 2] = ["minimumFromFeeds", "minimumFromPool"];
/// Properties that a promise has.
const PROMISE_METHODS: [&str; 3] = ["then", "catch", "finally"];
/// Conversions that return a useless value for a promise, or throw.
const CONVERSIONS: [&str; 6] = ["BigInt", "Number", "String", "Boolean", "parseInt", "parseFloat"];

/// The first wrong use of each promise.
pub(crate) fn find(semantic: &Semantic<'_>) -> Vec<(Span, Severity, String)> {
    let mut found = Vec::new();
    for node in semantic.nodes().iter() {
        let AstKind::CallExpression(call) = node.kind() else { continue };
        let Some(what) = promised(semantic, &call.callee) else { continue };
        let mut uses = Uses { semantic, seen: HashSet::new(), first: None };
        uses.follow(node.id());
        found.extend(uses.first.map(|(span, severity)| {
            let problem = format!(
                "{what} is used without `await`, so this is a promise and not the value. `<` and `>` are always false with it, \
                 and a condition is always true. Write `await` before the call that returns it"
            );
            (span, severity, problem)
        }));
    }
    found
}

/// Describes the result of a call of this function, if it is certainly a promise.
fn promised(semantic: &Semantic<'_>, callee: &Expression<'_>) -> Option<String> {
    match callee.get_inner_expression() {
        Expression::StaticMemberExpression(member) => {
            let reads = READS.contains(&member.property.name.as_str()) && is_chain(semantic, &member.object);
            reads.then(|| "the result of a read".to_owned())
        }
        Expression::Identifier(name) => {
            is_async(semantic, name).then(|| format!("the result of `{}(…)`", name.name.as_str()))
        }
        _ => None,
    }
}

/// The node that declares a name; `None` if another value may be assigned to it later.
fn declared<'a>(semantic: &Semantic<'a>, name: &IdentifierReference<'_>) -> Option<AstKind<'a>> {
    let symbol = semantic.scoping().get_reference(name.reference_id()).symbol_id()?;
    (!semantic.scoping().symbol_is_mutated(symbol)).then(|| semantic.symbol_declaration(symbol).kind())
}

/// Whether this is `ctx.chain(id)`, a variable with it, or a parameter of type `Chain`.
fn is_chain(semantic: &Semantic<'_>, object: &Expression<'_>) -> bool {
    let is_made = |made: &Expression<'_>| match made.get_inner_expression() {
        Expression::CallExpression(call) => {
            matches!(&call.callee, Expression::StaticMemberExpression(member) if member.property.name.as_str() == "chain")
        }
        _ => false,
    };
    let Expression::Identifier(name) = object.get_inner_expression() else { return is_made(object) };
    match declared(semantic, name) {
        Some(AstKind::VariableDeclarator(declarator)) => declarator.init.as_ref().is_some_and(is_made),
        Some(AstKind::FormalParameter(parameter)) => parameter.type_annotation.as_ref().is_some_and(|annotation| {
            matches!(&annotation.type_annotation, TSType::TSTypeReference(reference)
                if matches!(&reference.type_name, TSTypeName::IdentifierReference(name) if name.name.as_str() == "Chain"))
        }),
        _ => false,
    }
}

fn is_async(semantic: &Semantic<'_>, name: &IdentifierReference<'_>) -> bool {
    match declared(semantic, name) {
        Some(AstKind::Function(function)) => function.r#async && !function.generator,
        Some(AstKind::VariableDeclarator(declarator)) => match &declarator.init {
            Some(Expression::ArrowFunctionExpression(function)) => function.r#async,
            Some(Expression::FunctionExpression(function)) => function.r#async && !function.generator,
            _ => false,
        },
        Some(AstKind::ImportSpecifier(import)) => PRICES.contains(&import.imported.name().as_str()),
        _ => false,
    }
}

struct Uses<'s, 'a> {
    semantic: &'s Semantic<'a>,
    seen: HashSet<NodeId>,
    first: Option<(Span, Severity)>,
}

impl<'a> Uses<'_, 'a> {
    /// Follows the expression with this id, whose value is the promise.
    fn follow(&mut self, id: NodeId) {
        if self.first.is_some() || !self.seen.insert(id) {
            return;
        }
        let nodes = self.semantic.nodes();
        let parent = nodes.parent_id(id);
        let span = nodes.kind(id).span();
        let is_wrong = match nodes.kind(parent) {
            AstKind::ParenthesizedExpression(_)
            | AstKind::TSNonNullExpression(_)
            | AstKind::TSAsExpression(_)
            | AstKind::TSTypeAssertion(_)
            | AstKind::TSSatisfiesExpression(_) => return self.follow(parent),
            AstKind::VariableDeclarator(declarator) => return self.follow_binding(&declarator.id),
            AstKind::BinaryExpression(binary) => {
                let other = if binary.left.span() == span { &binary.right } else { &binary.left };
                // Code may test whether a value is a promise.
                !binary.operator.is_keyword() && !other.is_null_or_undefined()
            }
            AstKind::UnaryExpression(unary) => !unary.operator.is_keyword(),
            AstKind::AssignmentExpression(assignment) => assignment.operator.is_arithmetic(),
            AstKind::StaticMemberExpression(member) => !PROMISE_METHODS.contains(&member.property.name.as_str()),
            AstKind::ComputedMemberExpression(_) | AstKind::SwitchStatement(_) | AstKind::TemplateLiteral(_) => true,
            AstKind::CallExpression(call) => {
                let converts = call.callee.get_identifier_reference();
                converts.is_some_and(|name| CONVERSIONS.contains(&name.name.as_str()))
                    && call.arguments.first().map(GetSpan::span) == Some(span)
            }
            _ => self.decides(id),
        };
        if is_wrong {
            // A text is usually a log line.
            let is_text = matches!(nodes.kind(parent), AstKind::TemplateLiteral(_));
            self.first = Some((span, if is_text { Severity::Warning } else { Severity::Error }));
        }
    }

    /// Whether a condition depends on this expression.
    fn decides(&self, id: NodeId) -> bool {
        let nodes = self.semantic.nodes();
        let parent = nodes.parent_id(id);
        let span = nodes.kind(id).span();
        match nodes.kind(parent) {
            AstKind::ParenthesizedExpression(_) => self.decides(parent),
            AstKind::LogicalExpression(logical) if logical.operator.is_coalesce() => false,
            AstKind::LogicalExpression(logical) => logical.left.span() == span || self.decides(parent),
            AstKind::UnaryExpression(unary) => unary.operator.is_not(),
            AstKind::ConditionalExpression(conditional) => conditional.test.span() == span,
            AstKind::ForStatement(repeated) => repeated.test.as_ref().is_some_and(|test| test.span() == span),
            AstKind::IfStatement(_) | AstKind::WhileStatement(_) | AstKind::DoWhileStatement(_) => true,
            _ => false,
        }
    }

    fn follow_binding(&mut self, pattern: &BindingPattern<'a>) {
        let semantic = self.semantic;
        let BindingPattern::BindingIdentifier(name) = pattern else {
            // `const { timestamp } = chain.getBlock()` is undefined.
            self.first = Some((pattern.span(), Severity::Error));
            return;
        };
        // `price = await price` may come in between.
        if !semantic.scoping().symbol_is_mutated(name.symbol_id()) {
            for reference in semantic.symbol_references(name.symbol_id()) {
                self.follow(reference.node_id());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::lint::code::find;
    use crate::lint::unawaited::Severity;

    fn marked(body: &str) -> Option<(String, Severity)> {
        let code = format!(
            "import {{ minimumFromPool }} from '@ditto/workflow';\nasync function rate(chain: Chain) {{ return 5n; }}\nexport default {{ async \
             run(ctx) {{\nconst chain = ctx.chain(1);\n{body}\n}} }};"
        );
        let found = find(&code).into_iter().find(|hazard| hazard.problem.contains("is used without `await`"))?;
        let line = code.lines().nth(found.line? as usize - 1)?;
        let columns = found.columns?;
        Some((line.chars().skip(columns.start).take(columns.len()).collect(), found.severity))
    }

    #[test]
    fn a_promise_that_is_used_as_a_value_is_reported() {
        for (body, position) in [
            ("const price = ctx.chain(31337).readContract({ abi });\nif (price > 250000000000n) return [];", "price"),
            ("const price = chain.readContract<bigint>({ abi });\nreturn price! / 10n;", "price!"),
            ("const own = chain.getBalance(a);\nconst half = (own as bigint) / 2n;", "(own as bigint)"),
            ("if (chain.getBalance(a) < 5n) return [];", "chain.getBalance(a)"),
            ("const open = chain.readContract({ abi });\nif (ctx.slot > 5n && open) return pay();", "open"),
            ("const open = chain.readContract({ abi });\nif (!open) return [];", "open"),
            ("const open = chain.readContract({ abi });\nreturn open ? pay() : [];", "open"),
            ("const block = chain.getBlock();\nif (block.timestamp > 5n) return [];", "block"),
            ("const { timestamp } = chain.getBlock();", "{ timestamp }"),
            ("let sum = 0n;\nsum += chain.getBalance(a);", "chain.getBalance(a)"),
            ("const price = chain.readContract({ abi });\nif (Number(price) > 5) return [];", "price"),
            ("const now = rate(chain);\nif (now > 5n) return [];", "now"),
            ("const least = minimumFromPool(chain, {});\nif (least > 5n) return [];", "least"),
        ] {
            assert_eq!(marked(body), Some((position.to_owned(), Severity::Error)), "{body}");
        }
        let logged = "const price = chain.readContract({ abi });\nctx.log(`it is ${price}`);";
        assert_eq!(marked(logged), Some(("price".to_owned(), Severity::Warning)));
    }

    #[test]
    fn a_promise_that_is_awaited_later_is_fine() {
        for body in [
            "const price = await chain.readContract({ abi });\nif (price > 5n) return [];",
            "const price = chain.readContract({ abi });\nif ((await price) > 5n) return [];",
            "const price = chain.readContract({ abi });\nconst [now] = await Promise.all([price]);\nif (now > 5n) return [];",
            "const low = chain.readContract({ abi }).then((price) => price < 5n);\nif (await low) return [];",
            "let price = chain.readContract({ abi });\nprice = await price;\nif (price > 5n) return [];",
            "const wanted = ctx.slot > 5n && chain.getBalance(a);\nif (wanted && (await wanted) > 5n) return [];",
            "const price = chain.readContract({ abi });\nif (price !== undefined) return await price;",
            "const all = await Promise.all(list.map((a) => chain.getBalance(a)));\nif (all[0] > 5n) return [];",
            "const book = { getBalance() { return 5n; } };\nif (book.getBalance() > 5n) return [];",
            "const f = () => chain.getBalance(a);\nreturn (await f()) > 5n;",
            "const now = await rate(chain);\nif (now > 5n) return [];",
        ] {
            assert_eq!(marked(body), None, "{body}");
        }
    }
}
