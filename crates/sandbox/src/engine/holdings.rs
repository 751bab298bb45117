//! Finds modules whose state between two runs can be checked completely.
//!
//! A process that made a run of a module can make the next one, too, if everything is as before. Objects that are
//! reachable from top-level names can be inspected from outside; variables captured by functions cannot. So this
//! selects modules whose evaluation calls none of their own functions. Then every function only captures the top
//! level, and every object is reachable from its names.
//!
//! The accepted syntax covers the start of most workflows: imports, constants, ABIs, functions, and the definition.
//! A module with anything else gets a process for every run.

use std::collections::{HashMap, HashSet};

use oxc::ast::ast::{
    Argument, ArrayExpressionElement, AssignmentOperator, AssignmentTarget, BindingPattern, Class, ClassElement,
    Declaration, ExportDefaultDeclarationKind, Expression, ImportDeclaration, ImportDeclarationSpecifier,
    LogicalOperator, ObjectExpression, ObjectMethodKind, ObjectPropertyKind, Program, PropertyKey, Statement,
    UnaryOperator, VariableDeclaration, VariableDeclarationKind,
};

/// Functions of the language that convert data to data, and never call their arguments.
const CONVERSIONS: [&str; 4] = ["BigInt", "Boolean", "Number", "String"];
/// Has the names of well-known methods: `[Symbol.iterator]() {}`.
const SYMBOLS: &str = "Symbol";
/// As a name or value of an enum it could make an object inherit from one that is not inspected.
const PROTOTYPE: &str = "__proto__";

/// The module's own top-level names, if everything that it holds is reachable from them.
pub(super) fn names(program: &Program<'_>) -> Option<Vec<String>> {
    let mut top = Top::default();
    program
        .body
        .iter()
        .all(|statement| top.takes(statement))
        .then(|| top.names.into_iter().map(str::to_owned).collect())
}

#[derive(Default)]
struct Top<'a> {
    names: Vec<&'a str>,
    /// The names that contain only data.
    data: HashSet<&'a str>,
    /// The SDK's functions, by their local names,
    imported: HashSet<&'a str>,
    /// and its packages imported as a whole.
    packages: HashSet<&'a str>,
    /// `defineWorkflow`, which never calls its argument.
    define: Option<&'a str>,
    /// Enums with their members.
    enums: HashMap<&'a str, Vec<&'a str>>,
}

impl<'a> Top<'a> {
    fn takes(&mut self, statement: &'a Statement<'a>) -> bool {
        match statement {
            Statement::EmptyStatement(_) | Statement::ExportNamedDeclaration(_) => true,
            Statement::ImportDeclaration(import) => self.import(import),
            Statement::VariableDeclaration(variables) => self.variables(variables),
            Statement::FunctionDeclaration(function) => self.function(function.id.as_ref().map(|id| id.name.as_str())),
            Statement::ClassDeclaration(class) => self.class(class),
            Statement::ExportDeclaration(export) => match &export.declaration {
                Declaration::ClassDeclaration(class) => self.class(class),
                Declaration::VariableDeclaration(variables) => self.variables(variables),
                Declaration::FunctionDeclaration(function) => {
                    self.function(function.id.as_ref().map(|id| id.name.as_str()))
                }
                _ => false,
            },
            Statement::ExportDefaultDeclaration(export) => match &export.declaration {
                ExportDefaultDeclarationKind::FunctionDeclaration(function) => {
                    function.id.as_ref().is_none_or(|id| self.function(Some(id.name.as_str())))
                }
                other => other.as_expression().is_some_and(|value| self.value(value)),
            },
            _ => false,
        }
    }

    fn import(&mut self, import: &'a ImportDeclaration<'a>) -> bool {
        for specifier in import.specifiers.iter().flatten() {
            let local = specifier.local().name.as_str();
            match specifier {
                ImportDeclarationSpecifier::ImportSpecifier(named) => {
                    self.imported.insert(local);
                    if named.imported.name() == "defineWorkflow" {
                        self.define = Some(local);
                    }
                }
                ImportDeclarationSpecifier::ImportNamespaceSpecifier(_) => {
                    self.packages.insert(local);
                }
                ImportDeclarationSpecifier::ImportDefaultSpecifier(_) => return false,
            }
        }
        true
    }

    fn function(&mut self, name: Option<&'a str>) -> bool {
        name.is_some_and(|name| self.declares(name))
    }

    /// False if the name would replace one of the language, or one that was declared before.
    fn declares(&mut self, name: &'a str) -> bool {
        let new = !CONVERSIONS.contains(&name) && name != SYMBOLS && !self.names.contains(&name);
        self.names.push(name);
        new
    }

    /// Only classes with nothing but methods and instance fields. Private methods are functions that cannot be
    /// inspected. Private fields are part of new objects, and a module holds none when its first run begins; but the
    /// constructor of a derived class could get an object that already exists from its parent.
    fn class(&mut self, class: &'a Class<'a>) -> bool {
        let heir = class.heritage.as_ref().is_none_or(|from| matches!(from.expression, Expression::Identifier(_)));
        heir && self.function(class.id.as_ref().map(|id| id.name.as_str()))
            && class.body.body.iter().all(|element| match element {
                ClassElement::MethodDefinition(method) => {
                    let named = !method.key.is_computed() || is_symbol(&method.key);
                    named && !method.r#static && !method.key.is_private_identifier()
                }
                ClassElement::PropertyDefinition(field) => {
                    let open = class.heritage.is_none() || !field.key.is_private_identifier();
                    open && !field.r#static && !field.key.is_computed()
                }
                _ => false,
            })
    }

    fn variables(&mut self, variables: &'a VariableDeclaration<'a>) -> bool {
        let plain = [VariableDeclarationKind::Const, VariableDeclarationKind::Let, VariableDeclarationKind::Var]
            .contains(&variables.kind);
        plain
            && variables.declarations.iter().all(|declarator| {
                let BindingPattern::BindingIdentifier(id) = &declarator.id else { return false };
                let name = id.name.as_str();
                if !self.declares(name) {
                    return false;
                }
                if let Some(members) = declarator.init.as_ref().and_then(|init| members(name, init)) {
                    self.enums.insert(name, members);
                    self.data.insert(name);
                    return true;
                }
                if declarator.init.as_ref().is_none_or(|init| self.is_data(init)) {
                    self.data.insert(name);
                    return true;
                }
                declarator.init.as_ref().is_some_and(|init| self.value(init))
            })
    }

    /// Data, a function, or an object of both that is only used to define a workflow.
    fn value(&self, value: &Expression<'_>) -> bool {
        match value {
            Expression::FunctionExpression(_) | Expression::ArrowFunctionExpression(_) => true,
            Expression::ObjectExpression(object) => self.definition(object),
            Expression::CallExpression(call) => match (&call.callee, call.arguments.as_slice()) {
                (Expression::Identifier(callee), [Argument::ObjectExpression(object)])
                    if self.define == Some(callee.name.as_str()) =>
                {
                    self.definition(object)
                }
                _ => self.is_data(value),
            },
            // A value that was defined above.
            Expression::Identifier(name) => self.names.contains(&name.name.as_str()),
            _ => self.is_data(value),
        }
    }

    fn definition(&self, object: &ObjectExpression<'_>) -> bool {
        object.properties.iter().all(|property| match property {
            ObjectPropertyKind::MethodProperty(method) => {
                method.kind == ObjectMethodKind::Method && self.is_key(&method.key)
            }
            other => self.property(other, |value| match value {
                Expression::FunctionExpression(_) | Expression::ArrowFunctionExpression(_) => true,
                Expression::Identifier(name) => self.names.contains(&name.name.as_str()),
                _ => self.is_data(value),
            }),
        })
    }

    /// Whether this is `key: value` with a value that `takes` accepts, or spreads data.
    fn property(&self, property: &ObjectPropertyKind<'_>, takes: impl Fn(&Expression<'_>) -> bool) -> bool {
        match property {
            ObjectPropertyKind::ObjectProperty(property) => self.is_key(&property.key) && takes(&property.value),
            ObjectPropertyKind::MethodProperty(_) => false,
            ObjectPropertyKind::SpreadProperty(spread) => self.is_data(&spread.argument),
        }
    }

    fn is_key(&self, key: &PropertyKey<'_>) -> bool {
        match key.as_expression() {
            Some(computed) => self.is_member(computed),
            None => key.static_name().is_some_and(|name| name.as_js_str() != PROTOTYPE),
        }
    }

    /// A member of an enum, which is a number or a text.
    fn is_member(&self, value: &Expression<'_>) -> bool {
        let Expression::StaticMemberExpression(member) = value else { return false };
        let Expression::Identifier(name) = &member.object else { return false };
        let members = self.enums.get(name.name.as_str());
        members.is_some_and(|members| members.contains(&member.property.name.as_str()))
    }

    /// Strings, numbers, and lists and objects of them, without any function. So nothing that the language or the
    /// SDK does with it (convert, compare, spread, encode) can call one.
    fn is_data(&self, value: &Expression<'_>) -> bool {
        match value {
            Expression::BooleanLiteral(_)
            | Expression::NullLiteral(_)
            | Expression::NumericLiteral(_)
            | Expression::BigIntLiteral(_)
            | Expression::RegExpLiteral(_)
            | Expression::StringLiteral(_) => true,
            Expression::Identifier(name) => {
                let name = name.name.as_str();
                self.data.contains(name) || (name == "undefined" && !self.names.contains(&name))
            }
            Expression::StaticMemberExpression(_) => self.is_member(value),
            Expression::ParenthesizedExpression(inner) => self.is_data(&inner.expression),
            Expression::TemplateLiteral(template) => template.expressions.iter().all(|part| self.is_data(part)),
            Expression::UnaryExpression(unary) => {
                unary.operator != UnaryOperator::Delete && self.is_data(&unary.argument)
            }
            Expression::BinaryExpression(binary) => self.is_data(&binary.left) && self.is_data(&binary.right),
            Expression::LogicalExpression(logical) => self.is_data(&logical.left) && self.is_data(&logical.right),
            Expression::ConditionalExpression(choice) => {
                self.is_data(&choice.test) && self.is_data(&choice.consequent) && self.is_data(&choice.alternate)
            }
            Expression::ArrayExpression(array) => array.elements.iter().all(|element| match element {
                ArrayExpressionElement::Elision(_) => true,
                ArrayExpressionElement::SpreadElement(spread) => self.is_data(&spread.argument),
                element => element.as_expression().is_some_and(|element| self.is_data(element)),
            }),
            Expression::ObjectExpression(object) => {
                object.properties.iter().all(|property| self.property(property, |value| self.is_data(value)))
            }
            Expression::CallExpression(call) => {
                let known = match &call.callee {
                    Expression::Identifier(callee) => {
                        let name = callee.name.as_str();
                        self.imported.contains(name) || CONVERSIONS.contains(&name)
                    }
                    Expression::StaticMemberExpression(member) => {
                        matches!(&member.object, Expression::Identifier(package) if self.packages.contains(package.name.as_str()))
                    }
                    _ => false,
                };
                known && call.arguments.iter().all(|one| one.as_expression().is_some_and(|one| self.is_data(one)))
            }
            _ => false,
        }
    }
}

/// `Symbol.iterator` and the like.
fn is_symbol(key: &PropertyKey<'_>) -> bool {
    let Some(Expression::StaticMemberExpression(member)) = key.as_expression() else { return false };
    matches!(&member.object, Expression::Identifier(name) if name.name.as_str() == SYMBOLS)
}

/// The members of the enum `name`, if `value` is the compiler's output for one: a function that is called once, and
/// only puts literals into a new object.
///
/// ```js
/// var Mood = function(Mood) { Mood[Mood["Calm"] = 0] = "Calm"; Mood["Wild"] = "wild"; return Mood; }(Mood || {});
/// ```
fn members<'a>(name: &str, value: &'a Expression<'a>) -> Option<Vec<&'a str>> {
    let Expression::CallExpression(call) = value else { return None };
    let Expression::FunctionExpression(function) = &call.callee else { return None };
    let [parameter] = function.params.items.as_slice() else { return None };
    let BindingPattern::BindingIdentifier(table) = &parameter.pattern else { return None };
    let (last, statements) = function.body.as_ref()?.statements.split_last()?;
    let is =
        |value: &Expression<'_>, name: &str| matches!(value, Expression::Identifier(id) if id.name.as_str() == name);
    let is_new =
        |value: &Expression<'_>| matches!(value, Expression::ObjectExpression(new) if new.properties.is_empty());
    let new = match call.arguments.as_slice() {
        [Argument::LogicalExpression(or)] => {
            or.operator == LogicalOperator::Or && is(&or.left, name) && is_new(&or.right)
        }
        [argument] => argument.as_expression().is_some_and(is_new),
        _ => false,
    };
    let returns = matches!(last, Statement::ReturnStatement(back)
        if back.argument.as_ref().is_some_and(|back| is(back, &table.name)));
    let simple = parameter.initializer.is_none() && function.params.rest.is_none() && !function.generator;
    if !(new && returns && simple && !function.r#async) {
        return None;
    }
    // The key and the value of `table[key] = value`.
    let entry = |statement: &'a Expression<'a>| -> Option<(&'a Expression<'a>, &'a Expression<'a>)> {
        let Expression::AssignmentExpression(put) = statement else { return None };
        let AssignmentTarget::ComputedMemberExpression(target) = &put.left else { return None };
        let plain = put.operator == AssignmentOperator::Assign && is(&target.object, &table.name);
        plain.then_some((&target.expression, &put.right))
    };
    let text = |value: &'a Expression<'a>| match value {
        Expression::StringLiteral(text) if text.value != PROTOTYPE => text.value.as_str(),
        _ => None,
    };
    let member = |statement: &'a Statement<'a>| {
        let Statement::ExpressionStatement(statement) = statement else { return None };
        let (key, value) = entry(&statement.expression)?;
        text(value)?;
        match entry(key) {
            Some((name, number)) => text(name).filter(|_| is_number(number)),
            None => text(key),
        }
    };
    statements.iter().map(member).collect()
}

fn is_number(value: &Expression<'_>) -> bool {
    match value {
        Expression::NumericLiteral(_) => true,
        Expression::UnaryExpression(unary) => matches!(unary.argument, Expression::NumericLiteral(_)),
        _ => false,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use oxc::{allocator::Allocator, parser::Parser, span::SourceType};

    use super::names;

    fn held(source: &str) -> Option<String> {
        let allocator = Allocator::default();
        let parsed = Parser::new(&allocator, source, SourceType::mjs()).parse();
        assert!(parsed.diagnostics.is_empty(), "{source}");
        names(&parsed.program).map(|names| names.join(" "))
    }

    #[test]
    fn typical_top_level_code_is_inspectable() {
        let usual = "import { defineWorkflow } from '@ditto/workflow'; import { parseAbi, parseUnits as units } from 'viem'; import * as v from 'viem';
            const erc20 = parseAbi(['function f()']); const both = [...erc20, ...v.parseAbi(['function g()'])];
            const config = { floor: units('1', 18), names: ['a', `b${1}`], pattern: /x/g, more: { deep: -1n } };
            let count = 0; var last;
            function help(x) { return x; }
            class Problem extends Error { code = 1; constructor(text) { super(text); } get short() { return this.message; } }
            export const other = (x) => x + 1;
            export default defineWorkflow({ name: 'n', async run(ctx) { class A {} return new A(); } });";
        assert_eq!(held(usual).unwrap(), "erc20 both config count last help Problem other");
        for fine in [
            "export default { run() {} };",
            "export default function run() {}",
            "const w = { run() {} }; export default w;",
            "const a = Number('1'); const run = async () => a; export { a }; export default { run };",
            "class Ring { #items = []; push(item) { this.#items.push(item); } *[Symbol.iterator]() { yield* this.#items; } }",
            "var A = function(A) { A[A['B'] = 0] = 'B'; A[A['C'] = -1] = 'C'; A['D'] = 'd'; return A; }(A || {});
             const first = A.B, names = { [A.B]: 'b', [A.D]: 'd' };",
            "export let A = function(A) { A['B'] = 'b'; return A; }({});",
        ] {
            assert!(held(fine).is_some(), "{fine}");
        }
    }

    #[test]
    fn code_that_may_hide_state_is_not_inspectable() {
        for hiding in [
            // State that only a function can access.
            "const next = (() => { let n = 0; return () => n++; })(); export default { run() { next(); } };",
            "function make() { let n = 0; return () => n++; } const next = make();",
            "const next = [0].map((n) => () => n++);",
            "class Counter { static n = 0; }",
            "class Counter extends Object { #n = 0; }",
            "class Counter { #next() {} }",
            "class Counter { static { globalThis.next = () => 1; } }",
            "class Counter extends (() => { let n = 0; return class { next() { return n++; } }; })() {}",
            "class Counter { ['next']() {} }",
            "class Counter { [Symbol.iterator] = () => 1; }",
            "const Symbol = { iterator: 'next' }; class Counter { [Symbol.iterator]() {} }",
            "var A = function(A) { A['B'] = () => 1; return A; }(A || {});",
            "var A = function(A) { A['B'] = 'b'; next = () => A; return A; }(A || {});",
            "var A = function(A) { A['B'] = 'b'; return () => A; }(A || {});",
            "var A = function(A) { A['B'] = 'b'; return A; }(next || {});",
            "var A = function(A, B = () => 1) { A['B'] = 'b'; return A; }({});",
            "var A = function(A) { A['__proto__'] = 'b'; return A; }({});",
            "var A = function(A) { A['B'] = 'b'; return A; }({}); const o = { [A.toString]: 1 };",
            "const seen = new Map();",
            "const { a } = { a: 1 };",
            "{ let n = 0; globalThis.next = () => n++; }",
            "for (let n = 0; n < 1; n++) ;",
            "let next; make(); function make() { next = 1; }",
            "const x = await 1;",
            "x = 1; var x;",
            "const o = { get a() { return 1; } };",
            "const o = { ['toString']: 1 };",
            // Functions that other code would call.
            "import { parseAbi } from 'viem'; const o = parseAbi({ toJSON() {} });",
            "const o = { toString() { return ''; } }; const s = `${o}`;",
            "const f = () => 1; const o = { toString: f }, s = o + '';",
            "const f = () => 1; const o = [f], s = `${o}`;",
            "import * as v from 'viem'; const o = v.parseAbi(v);",
            "const o = { __proto__: { a: 1 } };",
            "const o = {}; o.a = () => 1;",
            "function String() {} const s = String('');",
            "let next; var x = 1; var x = { toString() { let n = 0; next = () => n++; return ''; } }; const s = `${x}`;",
            "const s = BigInt(1), BigInt = 1;",
            "import d from 'viem';",
            "export * from 'viem';",
            "export { parseAbi } from 'viem';",
        ] {
            assert_eq!(held(hiding), None, "{hiding}");
        }
    }
}
