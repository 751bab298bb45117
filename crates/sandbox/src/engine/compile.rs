//! Compiles TypeScript into JavaScript, with oxc. Operators do this only in the confined child, because a parser is
//! a large attack surface.

use std::path::Path;

use oxc::allocator::Allocator;
use oxc::ast::AstKind;
use oxc::codegen::{Codegen, CodegenOptions, CommentOptions};
use oxc::parser::{ParseOptions, Parser};
use oxc::semantic::SemanticBuilder;
use oxc::span::{SourceType, Span};
use oxc::transformer::{TransformOptions, Transformer};

use crate::engine::compile_error::{CompileError, line_of};
use crate::engine::{WORKFLOW_FILE, holdings, imports};
use crate::outcome::Outcome;

/// A compiled source.
pub(super) struct Compiled {
    pub(super) javascript: String,
    /// The names of the module's top level, if everything that the module holds is reachable from them.
    holdings: Option<Vec<String>>,
}

impl Compiled {
    /// The JavaScript, and whether it exports every name of the top level. It does if everything that the module
    /// holds is reachable from those names.
    pub(super) fn opened(self) -> (String, bool) {
        let Some(names) = self.holdings else { return (self.javascript, false) };
        let mut mark = "held".to_string();
        while self.javascript.contains(&mark) {
            mark.push('_');
        }
        let exports: Vec<String> =
            names.iter().enumerate().map(|(index, name)| format!("{name} as {mark}{index}")).collect();
        (format!("{}\nexport {{ {} }};\n", self.javascript, exports.join(", ")), true)
    }
}

/// Returns JavaScript for the engine, or the outcome of every run.
pub(super) fn compile(source: &str, brackets: u32) -> Result<Compiled, Outcome> {
    if ditto_sandbox_api::nests_deeper(source, brackets) {
        return Err(CompileError::TooDeep.outcome(source));
    }
    generate(source, None).map_err(|error| error.outcome(source))
}

/// Compiles a source of our own, so that every fork inherits what the first compilation prepares: tables, and the
/// libraries' detection of processor features, which is slow in a virtual machine.
pub(super) fn rehearse() {
    let source = "import { defineWorkflow } from \"@ditto/workflow\";\nenum A { B = 1 }\nexport default defineWorkflow({ async run(ctx: unknown): Promise<string> { return `${A.B}${/x/.test(\"x\")}`; } });\n";
    compile(source, 64).ok();
}

/// The author's line (from 1) for a position (line and column from 1) in the JavaScript that `compile` returned.
/// Compiles again, this time with a source map, because only failing runs need one.
pub(super) fn original_line(source: &str, line: u32, column: u32) -> Option<u32> {
    let mut found = None;
    let mut look =
        |map: &dyn Fn(u32, u32) -> Option<u32>| found = map(line.saturating_sub(1), column.saturating_sub(1));
    generate(source, Some(&mut look)).ok()?;
    found.map(|line| line + 1)
}

/// A regular expression as the author wrote it, and its line (from 1).
pub(super) struct RegularExpression {
    pub(super) pattern: String,
    pub(super) flags: String,
    pub(super) line: u32,
}

/// All regular expressions of a source that compiles, in order. Only failing runs need them.
pub(super) fn regular_expressions(source: &str) -> Vec<RegularExpression> {
    let allocator = Allocator::default();
    let parsed = Parser::new(&allocator, source, SourceType::ts()).parse();
    let analysed = SemanticBuilder::new().with_build_nodes(true).build(&parsed.program);
    let literals = analysed.semantic.nodes().iter().filter_map(|node| match node.kind() {
        AstKind::RegExpLiteral(literal) => Some(RegularExpression {
            pattern: literal.regex.pattern.text.to_string(),
            flags: literal.regex.flags.to_string(),
            line: line_of(source, literal.span.start as usize),
        }),
        _ => None,
    });
    literals.collect()
}

type Look<'l> = &'l mut dyn FnMut(&dyn Fn(u32, u32) -> Option<u32>);

fn generate(source: &str, look: Option<Look<'_>>) -> Result<Compiled, CompileError> {
    let allocator = Allocator::default();
    let options = ParseOptions { build_module_record: true, ..ParseOptions::default() };
    let parsed = Parser::new(&allocator, source, SourceType::ts()).with_options(options).parse();
    if let Some(problem) = parsed.diagnostics.first() {
        return Err(refused(&problem.message, problem.labels.first().map(|label| label.offset())));
    }
    let module = parsed.module_record.as_ref().ok_or_else(|| refused("its imports cannot be read", None))?;
    if let Some(import) = module.dynamic_imports.first() {
        return Err(CompileError::ForbiddenImport { specifier: text_of(source, import.module_request) });
    }
    if let Some(span) = module.import_metas.first() {
        return Err(refused("import.meta is not available in a workflow", Some(span.start)));
    }
    let mut program = parsed.program;
    let analysed = SemanticBuilder::new()
        .with_enum_eval(true)
        .with_check_syntax_error(true)
        .with_build_nodes(imports::has_namespace(&program))
        .build(&program);
    if let Some(problem) = analysed.diagnostics.first() {
        return Err(refused(&problem.message, problem.labels.first().map(|label| label.offset())));
    }
    imports::check_namespaces(&program, &analysed.semantic)?;
    let path = Path::new(WORKFLOW_FILE);
    let transformed = Transformer::new(&allocator, path, &TransformOptions::default())
        .build_with_scoping(analysed.semantic.into_scoping(), &mut program);
    if let Some(problem) = transformed.diagnostics.first() {
        return Err(refused(&problem.message, problem.labels.first().map(|label| label.offset())));
    }
    imports::check_named(&program)?;
    let options = CodegenOptions {
        source_map_path: look.is_some().then(|| path.to_path_buf()),
        comments: CommentOptions::disabled(),
        ..CodegenOptions::default()
    };
    let printed = Codegen::new().with_options(options).build(&program);
    if let (Some(look), Some(map)) = (look, printed.map) {
        let table = map.generate_lookup_table();
        look(&|line, column| map.lookup_token_approx(&table, line, column).map(|token| token.get_src_line()));
    }
    Ok(Compiled { javascript: printed.code, holdings: holdings::names(&program) })
}

fn refused(message: &str, start: Option<u32>) -> CompileError {
    CompileError::Syntax { message: message.to_string(), start }
}

/// The operand of a dynamic import as its author wrote it, without the quotes.
fn text_of(source: &str, span: Span) -> String {
    let text = source.get(span.start as usize..span.end as usize).unwrap_or("?");
    text.trim_matches(|c| c == '"' || c == '\'' || c == '`').chars().take(200).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::expect_used)]
mod tests {

    use super::*;

    #[test]
    fn strips_types_and_keeps_the_lines() {
        let source = "import { type Hex, keccak256 } from \"viem\";\n\ninterface A {\n  a: string;\n}\n\nexport default {\n  run() {\n    throw new Error('x' as string);\n  },\n};\n";
        // `keccak256` is unused, so its import is removed together with the types.
        let js = compile(source, 64).unwrap().javascript;
        assert!(!js.contains("interface") && !js.contains("as string"));
        let (index, line) = js.lines().enumerate().find(|(_, line)| line.contains("throw")).unwrap();
        let column = line.find("throw").unwrap() as u32 + 1;
        assert_eq!(original_line(source, index as u32 + 1, column), Some(9));
    }

    #[test]
    fn refuses_imports_with_their_names() {
        let forbidden = |source: &str| match compile(source, 64) {
            Err(Outcome::ForbiddenImport { specifier }) => specifier,
            other => panic!("{:?}", other.err()),
        };
        assert_eq!(forbidden("import fs from 'node:fs'; fs.x();"), "node:fs");
        assert_eq!(forbidden("export * from './other.ts';"), "./other.ts");
        assert_eq!(forbidden("import 'https://x.y/z.js';"), "https://x.y/z.js");
        assert_eq!(forbidden("const x = await import('viem');"), "viem");
        assert!(matches!(compile("let = ;", 64), Err(Outcome::Threw { line: Some(1), .. })));
    }

    #[test]
    fn a_missing_export_is_named_with_a_hint() {
        let missing = |source: &str| match compile(source, 64) {
            Err(Outcome::Threw { message, line }) => (message, line),
            other => panic!("{source}: {:?}", other.err()),
        };
        let says = |name: &str, hint: &str| format!("\"viem\" has no export named \"{name}\": {hint}");
        assert_eq!(
            missing("\nimport { encodeFunctionDate } from 'viem';\nencodeFunctionDate();"),
            (says("encodeFunctionDate", "did you mean \"encodeFunctionData\"?"), Some(2))
        );
        let client = "a workflow has no client: read with ctx.chain(id), and return the calls to make";
        assert_eq!(
            missing("import {\n  parseAbi,\n  http,\n} from 'viem';\nhttp(parseAbi);"),
            (says("http", client), Some(3))
        );
        let unknown = "sdk/ in the workflows folder lists what there is";
        assert_eq!(missing("export { zzz } from 'viem';").0, says("zzz", unknown));
        assert_eq!(
            missing("import viem from 'viem'; viem.parseAbi();").0,
            says("default", "import it by name: import { ... } from \"viem\"")
        );
        // Names read from the namespace, as far as the source shows them.
        for taken in [
            "v.padHex('0x')",
            "v['padHex']('0x')",
            "const { padHex } = v; padHex()",
            "const { 'padHex': t, ...r } = v; t(r)",
        ] {
            let (message, line) = missing(&format!("import * as v from 'viem';\n{taken};"));
            assert_eq!((message, line), (says("padHex", "use pad"), Some(2)), "{taken}");
        }
        assert!(
            missing("import * as w from '@ditto/workflow'; w.defineWorkflows({})")
                .0
                .contains("did you mean \"defineWorkflow\"?")
        );
        for fine in [
            "import * as v from 'viem'; let a: v.Hex; v.keccak256('0x'); const { parseAbi, ...rest } = v; rest[a]; parseAbi",
            "import { type Nothing, type Hex } from 'viem'; import type { Client } from 'viem'; let a: Hex | Client | Nothing;",
            "import * as v from 'viem'; { const v = {}; v.padHex; }",
            "import * as v from 'viem'; type A = v.Client;",
        ] {
            assert_eq!(compile(fine, 64).err(), None, "{fine}");
        }
    }

    #[test]
    fn a_module_with_inspectable_state_exports_its_top_level_names() {
        let opened = |source: &str| compile(source, 64).unwrap().opened();
        let (javascript, open) = opened("const held = 1, b: number = 2;\nexport default { run() {} };");
        assert!(open && javascript.ends_with("export { held as held_0, b as held_1 };\n"), "{javascript}");
        let (javascript, open) = opened("enum A { B }\nexport default { run() { return A; } };");
        assert!(open && javascript.ends_with("export { A as held0 };\n"), "{javascript}");
        let (javascript, open) = opened("const a = new Map();\nexport default { run() { return a; } };");
        assert!(!open && !javascript.contains("held"));
    }

    #[test]
    fn bounds_nesting_before_it_parses() {
        for deep in ["(".repeat(100_000), "!".repeat(100_000), "a?".repeat(100_000), "[".repeat(100_000)] {
            assert_eq!(compile(&deep, 256).err(), Some(Outcome::CodeTooLarge));
        }
    }

    #[test]
    fn only_the_packages_of_the_sdk_can_be_imported() {
        let source = "import { erc20Abi } from 'viem'; import { base } from 'viem/chains'; erc20Abi; base;";
        assert!(compile(source, 64).is_ok());
        for own in ["ditto:native", "ditto:driver"] {
            let source = format!("import {{ raw }} from '{own}'; raw;");
            assert_eq!(compile(&source, 64).err(), Some(Outcome::ForbiddenImport { specifier: own.into() }));
        }
    }
}
