#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256, keccak256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use proptest::prelude::*;

use super::expansion::{MAX_LISTED, budget_entry};
use super::list::List;
use crate::model::attempts;
use crate::model::limits::enforced::Enforced;
use crate::model::manifest::Manifest;
use crate::model::project::{MANIFEST, MAX_UPLOAD, Project};
use crate::model::{limits, publication};

const TOKEN: Address = Address::repeat_byte(0x77);
const ANN: &str = "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045";
const BOB: &str = "0x00000000000000000000000000000000000000b0";

/// `@A` and `@B` stand for two addresses, and `@T` for the token.
fn file(text: &str) -> String {
    text.replace("@A", ANN).replace("@B", BOB).replace("@T", &TOKEN.to_string())
}

/// The amounts in hundredths, or the line and cause of the refusal.
fn read(bytes: &[u8]) -> Result<BTreeMap<Address, U256>, String> {
    let list = List::parse(bytes, TOKEN, 2, None);
    list.map(|list| list.payments.rows.iter().map(|row| (row.recipient, row.amount)).collect())
        .map_err(|mistake| format!("{}: {}", mistake.line.unwrap_or(0), mistake.cause))
}

fn paid(ann: u64, bob: u64) -> Result<BTreeMap<Address, U256>, String> {
    Ok([(ANN.parse().unwrap(), U256::from(ann)), (BOB.parse().unwrap(), U256::from(bob))].into())
}

#[test]
fn layouts_are_recognised() {
    for text in [
        "name,address,amount\nAnn,@A,4200.50\nBob,@B,7",
        "\u{feff}AMOUNT;Wallet Address\r\n4200,50;@A\r\n7;@B\r\n\r\n;\r\n",
        "to\tsalary\r@A\t4\u{a0}200,50\r@B\t7\r",
        "sep=;\nName;Recipient;Net pay (USDC)\nDoe, Ann;@A;4.200,50\nBob;@B;7",
        "Payroll, December,,\n,,\nname,wallet,pay\n\"Doe,\nAnn\",@A,\"$4,200.50\"\n\nBob,@B,$7",
        "name, walletAddress, amount\nAnn, \u{a0}@A , \"4,200.50\"\nBob, @B, 7",
        "Recipient,Email address,Wallet,Pay date,Amount\nAnn,a@b.c,@A,31.12.2026,4200.5\nBob,,@B,2026-12-31,7.000",
        "token_type,token_address,receiver,amount,id\nerc20,@T,@A,4200.5,0\nerc20,@T,@B,7,1",
        "token_address,receiver,value,decimals\n@T,@A,4200.5,2\n@T,@B,7,",
        "@A 4200.50\n@B,7",
        "address amount\n @A = 4200.5\n\n@B: 7,",
        "Wallet,Gross pay,Tax amount,Amount\n@A,5000,799.50,4200.50\n@B,9,2,7",
        "Employee no.,Wallet,Salary\n1,@A,4200.50\n2,@B,7",
        "Dai,@A,4200.50\nRon,@B,7",
        "Ann,@A,4200.50\nBob,@B,7",
        "4200.50\t\"Doe,\n,\"\t@A\n7\t\"Doe,\n,\"\t@B",
        "address,amount,id\n@A,4200.50,1\n@B,7,200\n@A,0,3\n,0.00,\n",
    ] {
        assert_eq!(read(file(text).as_bytes()), paid(420_050, 700), "{text:?}");
    }
}

#[test]
fn encodings_are_recognised() {
    let text = file("name;address;amount\r\nZoë;@A;4\u{a0}200,50 €\r\nJürgen;@B;7 €\r\n");
    let marked = format!("\u{feff}{text}");
    let windows = text.chars().map(|c| if c == '€' { 0x80 } else { c as u8 });
    let files: [Vec<u8>; 4] = [
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.collect(),
    ];
    for bytes in files {
        assert_eq!(read(&bytes), paid(420_050, 700));
    }
}

#[test]
fn one_amount_settles_the_others() {
    for (ann, bob, expected) in [
        ("4,200", "7.50", paid(420_000, 750)),
        ("4,200", "7,50", paid(420, 750)),
        ("4.200", "1.000.000", paid(420_000, 100_000_000)),
        ("4.200", "0.500", paid(420, 50)),
        ("4 200", "CHF 1'000", paid(420_000, 100_000)),
    ] {
        assert_eq!(read(file(&format!("address;amount\n@A;{ann}\n@B;{bob}")).as_bytes()), expected, "{ann} {bob}");
    }
}

fn with_ids(text: &str) -> List {
    List::parse(file(text).as_bytes(), TOKEN, 6, Some("id")).unwrap()
}

#[test]
fn an_amount_that_may_have_a_thousands_separator_gets_a_warning() {
    for (written, other, paid) in [("4.200", "950.50", "4.2"), ("4,200", "950,50", "4.2"), ("4,200", "950.50", "4200")]
    {
        let review = with_ids(&format!("id;to;amount\na;@A;{other}\nb;@B;{written}")).review;
        assert_eq!(review.rows[1].amount, paid);
        assert_eq!(review.warnings.len(), 1);
        assert!(review.warnings[0].starts_with(&format!("line 3: \"{written}\"")), "{:?}", review.warnings);
        assert!(review.warnings[0].contains(&format!("paid as {paid}.")), "{:?}", review.warnings);
    }
    for clear in ["4.20", "4.2000", "0.200", "4,200.00", "4 200", "1234.567", "1,000,000"] {
        assert!(with_ids(&format!("id;to;amount\na;@A;950.50\nb;@B;{clear}")).review.warnings.is_empty(), "{clear}");
    }
    let disperse = List::parse(file("@A 4.200\n@B 7").as_bytes(), TOKEN, 6, None).unwrap();
    assert!(disperse.review.warnings[0].starts_with("line 1: "));
}

#[test]
fn an_id_that_is_formatted_as_a_number_gets_a_warning_and_stays() {
    for (id, warnings) in
        [("101.0", 1), ("101,00", 1), ("1.01E+11", 1), ("101", 0), ("1.10", 0), ("12e4", 0), ("A.0", 0)]
    {
        let list = with_ids(&format!("id;to;amount\n{id};@A;5"));
        assert_eq!(list.payments.rows[0].key.to_string(), id);
        assert_eq!(list.review.warnings.len(), warnings, "{id}");
        assert!(list.review.warnings.iter().all(|warning| warning.starts_with("line 2: the id")));
    }
}

#[test]
fn many_doubtful_rows_are_counted() {
    let rows = Vec::from_iter((0..25).map(|number| format!("{number}.0,{},5\n", recipient(number))));
    let warnings = with_ids(&format!("id,to,amount\n{}", rows.concat())).review.warnings;
    assert_eq!(warnings[20..], ["the same applies to the id in 5 later rows"]);
}

#[test]
fn an_ignored_column_with_few_values_is_counted() {
    let row = |number: usize| {
        let active = ["no", ""].get(number).unwrap_or(&"yes");
        format!("{number},Person {number},{},5,{active},\n", recipient(number))
    };
    let rows = Vec::from_iter((0..12).map(row)).concat();
    let review = with_ids(&format!("id,name,to,amount,Active,Comment\n{rows}99,Gone,@A,0,left,")).review;
    let shown = Vec::from_iter(review.ignored.iter().map(ToString::to_string));
    assert_eq!(shown, [r#""Active" is "" in 1 row, "no" in 1 row, "yes" in 10 rows"#]);
}

#[test]
fn the_expected_total_must_match() {
    let list = with_ids("id;to;amount\na;@A;950.50\nb;@B;4200");
    for total in ["5150.5", "5,150.50", "5.150,50", " 5 150.50 "] {
        list.check_total(total).unwrap();
    }
    let refusal = |list: &List, total| list.check_total(total).unwrap_err().to_string();
    assert!(refusal(&list, "5150.51").contains("add up to 5150.5, and the expected total is 5150.51"));
    assert!(refusal(&list, "5k").contains("not an amount"));
    let misread = List::parse(file("@A 4.200\n@B 3.100").as_bytes(), TOKEN, 6, None).unwrap();
    assert!(refusal(&misread, "7.300").contains("could mean 7.3 or 7300"));
}

#[test]
fn a_wrong_row_is_named_by_its_line() {
    for (row, cause) in [
        ("Bob,@B,\"4,200\"", "could mean 4200 or 4.2"),
        ("Bob,@B,4.200", "could mean 4.2 or 4200"),
        ("Bob,@B,4,200.50", "its comma has split"),
        ("Doe, Bob,@B,5", "more cells"),
        ("Bob,@B,-5", "negative"),
        ("Bob,@B,($5.00)", "negative"),
        ("Bob,@B,0.001", "more decimals"),
        ("Bob,@B,4.2E+03", "exponent"),
        ("Bob,@B,4.2k", "not an amount"),
        ("Bob,@B,\"42,00.5\"", "not an amount"),
        ("Bob,@B,", "amount is missing"),
        ("Bob,@B,€5", "differs from that in line 3"),
        (&format!("Bob,@B,{}", "9".repeat(70)), "too large"),
        ("Bob,bob.eth,5", "\"bob.eth\" is not an address"),
        (&format!("Bob,{},5", ANN.replace("045", "046")), "checksum"),
        (&format!("Bob,{},5", Address::ZERO), "zero address"),
        (&format!("Bob,{TOKEN},5"), "token's own"),
        (&format!("Bob,{},5", ANN.to_lowercase()), "in line 3 too"),
        ("Total,,5", "\"Total\", \"5\" has no address"),
        ("\"Bob,@B,5\nCy,@B,5", "not closed"),
    ] {
        for end in ["\n", "\r\n", "\r"] {
            let text = file(&format!("sep=,\nname,address,amount\nAnn,@A,$1\n\n{row}\n")).replace('\n', end);
            let refusal = read(text.as_bytes()).unwrap_err();
            assert!(refusal.starts_with("5: ") && refusal.contains(cause), "{row}: {refusal}");
        }
    }
}

#[test]
fn a_doubtful_file_is_refused() {
    for (text, cause) in [
        ("", "no payments"),
        ("address,amount\n@A,0", "no payments"),
        ("PK\u{3}\u{4}", "save it as CSV"),
        (
            "name,address,bonus\nAnn,@A,5",
            "1: no column is named for the amount: call one \"amount\". The columns are \"name\"",
        ),
        ("address,pay grade\n@A,5", "another unit"),
        ("address,amount (cents)\n@A,5", "another unit"),
        ("address,gross pay,net pay\n@A,5,4", "\"gross pay\", \"net pay\""),
        ("old wallet,new wallet,amount\n@A,@B,4", "\"old wallet\", \"new wallet\""),
        ("wallet,Gross pay,Tax,Net\n@A,5,1,4", "several columns have numbers"),
        ("wallet,Gross pay,Net\n@A,5,=B2*0.8", "several columns have numbers"),
        ("wallet,amount,tax,net\n@A,5,1,4", "several columns have numbers"),
        ("wallet,net amount,VAT,gross\n@A,4,1,5", "several columns have numbers"),
        ("wallet,amount,rate,USDC\n@A,830,83,10", "several columns have numbers"),
        ("wallet,salary,bonus\n@A,5,1", "several columns have numbers"),
        ("wallet,payout %\n@A,5", "another unit"),
        ("token_type,token_address,receiver,amount,id\nnative,,@A,1.5,", "2: its token has the type \"native\""),
        ("native,,@A,1.5,", "1: its token has the type"),
        ("token_address,receiver,amount\n@T,@A,1\n,@B,1", "3: it has no token's address"),
        ("token,receiver,amount\n@B,@A,1", "2: it names the token"),
        ("contract,receiver,amount\n@B,@A,1", "2: it names the token"),
        ("receiver,amount,decimals\n@A,1,18", "2: it names \"18\" decimals"),
        ("to,amount,network\n@A,1,Base\n@B,1,Polygon", "3: its chain"),
        ("@A 4,200\n@B 7.5", "1: Disperse would read"),
        ("@A 4\n@B 7 ETH", "2: \"7 ETH\" is not an amount"),
        ("1,@A,5", "no header"),
        ("1001;Ann;@A;420,50 zł", "no header"),
        ("1001,Ann,@A,#REF!\n1002,Bob,@B,", "no header"),
        ("Amounts in cents\nto,amount\n@A,5", "another unit"),
        ("wallet,amount,tax,after tax\n@A,5,1,4", "several columns have numbers"),
        ("@A,500\n@B,4,200", "no header"),
        ("address,amount,note\n@A,4,200.50", "2: \"4,200.50\" may be one amount"),
        ("address,amount\nann.eth,5\n@B,5", "2: \"ann.eth\""),
        ("ann.eth,5\n@B,5", "1: \"ann.eth\""),
        ("address;amount\n@A;4.20\n@B;4,20", "3: \"4,20\" and the amount in line 2"),
        ("address,amount,currency\n@A,5,USDC\n@B,5,WETH", "3: its currency"),
        (&"@A,1\n".repeat(10_001), "more than 10,000 rows"),
        (&"\n".repeat(5 << 20), "larger than 4 MiB"),
    ] {
        let refusal = read(file(text).as_bytes()).unwrap_err();
        assert!(refusal.contains(cause), "{cause}: {refusal}");
    }
}

#[test]
fn the_formats_of_other_tools_have_a_decimal_point() {
    for text in ["@A 4.200\n@B=7", "token_address,receiver,amount\n@T,@A,4.200\n@T,@B,7"] {
        assert_eq!(read(file(text).as_bytes()), paid(420, 700), "{text}");
    }
}

#[test]
fn a_sheet_is_paid_only_in_its_currency_and_on_its_chain() {
    let check = |text: &str, symbol, chain| {
        List::parse(file(text).as_bytes(), TOKEN, 2, None).unwrap().stated.check("a.csv".as_ref(), symbol, chain)
    };
    let request = "Wallet Address,Amount,Denomination Currency,Payment Chain,Payment Currency\n@A,4,USD,Ethereum,USDC";
    for (text, right, wrong) in [
        (request, "USDC", "USDT"),
        ("to,amount\n@A,$4", "DAI", "WETH"),
        ("to,amount (€)\n@A,4", "EURC", "USDC"),
        ("to,amountUsdt\n@A,4", "USD₮0", "USDC"),
        ("All amounts in CHF\nto,amount\n@A,4", "ZCHF", "USDC"),
        ("to,amount,payout token\n@A,4,acme", "ACME", "USDC"),
        ("January (HK$)\nto,amount\n@A,4", "HKDR", "USDC"),
        ("January (US$)\nto,amount\n@A,4", "USDC", "HKDR"),
        ("In Canadian dollars\nto,amount\n@A,4", "CADC", "USDC"),
        ("to,amount,waluta\n@A,4,zł", "PLNY", "USDC"),
        ("weth,@A,4", "WETH", "USDC"),
        ("@A,4,ACME", "ACME", "USDC"),
    ] {
        assert!(check(text, Some(right), 1).unwrap().is_empty(), "{text}");
        assert!(check(text, Some(wrong), 1).unwrap_err().to_string().contains("names the currency"), "{text}");
        assert!(!check(text, None, 1).unwrap().is_empty(), "{text}");
    }
    assert!(check(request, Some("USDC"), 8_453).unwrap_err().to_string().contains("names the chain"));
    assert_eq!(check(request, Some("USDC"), 31_337).unwrap().len(), 1);
    let rupees = file(&format!("{request}\n@B,250000,INR,Ethereum,USDC"));
    assert!(read(rupees.as_bytes()).unwrap_err().starts_with("3: its currency \"INR\""));
}

#[test]
fn published_rows_are_read_back() {
    let text = file("Staff,to,amount\n007,@A,4200.50\n\"`${a}\"\";\\@ROWS@\",@B,7");
    for id_column in [None, Some("staff")] {
        let list = List::parse(text.as_bytes(), TOKEN, 6, id_column).unwrap();
        assert_eq!(list.payments.rows[1].key.to_string(), id_column.map_or(ANN, |_| "007").to_lowercase());
        for packs in [false, true] {
            let code = super::script::generate(&list, packs, MAX_UPLOAD).unwrap();
            assert_eq!(super::script::read(code.as_bytes()).as_ref(), Some(&list.payments));
            assert_eq!(super::script::read(code.replace("* UNIT", "* 2n").as_bytes()), None);
        }
    }
}

#[test]
fn ids_are_present_and_distinct() {
    for (text, cause) in [
        ("to,amount\n@A,1", "called \"id\""),
        ("@A,1", "called \"id\""),
        ("id,to,amount\n,@A,1", "1 to 66 bytes"),
        ("id,to,amount\na,@A,1\nA,@B,1", "in line 2 too"),
    ] {
        let refusal = List::parse(file(text).as_bytes(), TOKEN, 2, Some("id")).unwrap_err().cause.to_string();
        assert!(refusal.contains(cause), "{refusal}");
    }
}

fn recipient(number: usize) -> Address {
    Address::from_word(keccak256(number.to_be_bytes()))
}

/// Formats hundredths with a separator of thousands and a decimal mark.
fn written(hundredths: u64, thousands: &str, mark: char) -> String {
    let whole = crate::model::units::grouped(hundredths / 100).replace(',', thousands);
    format!("{whole}{mark}{:02}", hundredths % 100)
}

proptest! {
    #[test]
    fn a_list_is_read_however_it_is_saved(
        amounts in prop::collection::vec(1..10_000_000_000_u64, 1..12),
        style in prop::sample::select(vec![("", '.'), (",", '.'), ("'", '.'), ("", ','), (".", ','), ("\u{202f}", ',')]),
        separator in prop::sample::select(vec![",", ";", "\t"]),
        end in prop::sample::select(vec!["\n", "\r\n", "\r", "\n\n"]),
        order in Just(vec![0_usize, 1, 2]).prop_shuffle(),
        name in "[A-ZÉ][a-zé][a-zé,;\"\t\n ]{0,12}",
        has_header: bool,
    ) {
        let line = |cells: [&str; 3]| {
            let needs_quotes = |cell: &str| cell.contains(separator) || cell.contains(['"', '\n']);
            let quote = |cell: &str| if needs_quotes(cell) { format!("\"{}\"", cell.replace('"', "\"\"")) } else { cell.into() };
            Vec::from_iter(order.iter().map(|at| quote(cells[*at]))).join(separator) + end
        };
        let mut text = if has_header { line(["Name", "Wallet", "Salary"]) } else { String::new() };
        let mut expected = BTreeMap::new();
        for (number, amount) in amounts.into_iter().enumerate() {
            text += &line([&name, &recipient(number).to_string(), &written(amount, style.0, style.1)]);
            expected.insert(recipient(number), U256::from(amount));
        }
        prop_assert_eq!(read(text.as_bytes()), Ok(expected), "{:?}", text);
    }

    #[test]
    fn one_separator_before_three_digits_is_never_guessed(amount in "[1-9][0-9]{0,2}[.,][0-9]{3}", other in 1..100_000) {
        let refusal = read(file(&format!("address;amount\n@A;{amount}\n@B;{other}")).as_bytes()).unwrap_err();
        prop_assert!(refusal.contains("could mean"), "{}", refusal);
    }

    #[test]
    fn no_file_causes_a_panic(text in "(@A|@B|address|amount|sep=|[0-9]{1,3}|[,;\t\n\r\". $€e()-]){0,30}", bytes: Vec<u8>) {
        for content in [file(&text).into_bytes(), bytes] {
            prop_assert!(read(&content).iter().flatten().all(|(_, amount)| !amount.is_zero()));
        }
    }
}

/// Opens a workflow that pays this amount to so many recipients, with further text before and after its tables.
fn open(recipients: usize, amount: &str, top: &str, end: &str) -> Result<Project, String> {
    let directory = tempfile::tempdir().unwrap();
    let rows = Vec::from_iter((0..recipients).map(|number| format!("Secret,{},{amount}\n", recipient(number))));
    std::fs::write(directory.path().join("list.csv"), format!("name,address,amount\n{}", rows.concat())).unwrap();
    let manifest = format!(
        "name = 'pay'\ntarget_chain = 1\n{top}\n[payments]\nfile = 'list.csv'\ntoken = '{TOKEN}'\ndecimals = 18\n\
         [policy]\nmax_fee_per_gas = '1 gwei'\n{end}"
    );
    std::fs::write(directory.path().join(MANIFEST), manifest).unwrap();
    Project::open(directory.path(), &[]).map_err(|error| format!("{error:#}"))
}

#[test]
fn the_chain_limits_the_recipients_and_the_total() {
    let project = open(MAX_LISTED, "2.50", "", "").unwrap();
    assert!(!project.code.contains("Secret"));
    publication::policy(&project.manifest).unwrap();
    let none = Limits { rules: Vec::new(), budgets: Vec::new() };
    let enforced = Enforced::decide(&project.manifest, &none).unwrap();
    let limits = enforced.limits().unwrap();
    let total = U256::from(MAX_LISTED) * U256::from(2_500_000_000_000_000_000_u64);
    assert_eq!(limits.rules[0].recipients.len(), MAX_LISTED);
    assert_eq!([limits.budgets[0].maxPerOperation, limits.budgets[0].maxPerDay], [total; 2]);
    assert!(limits.rules[1].target.is_zero(), "the limit on fees still has room");
}

/// The runs that a day's budget allows: on today's module, and on one that charges reverted runs.
fn runs_in_a_day(recipients: usize, top: &str, cron: &str, entry: &str) -> [u8; 2] {
    let runs = |manifest: &Manifest| {
        let budget = limits::explicit(manifest).unwrap().unwrap().encoded.budgets.remove(0);
        assert_eq!(budget.maxPerOperation, U256::from(recipients) * U256::from(10_u64.pow(18)));
        (budget.maxPerDay / budget.maxPerOperation).to::<u8>()
    };
    let mut manifest = open(recipients, "1", top, &format!("[[triggers]]\ncron = '{cron}'\n{entry}")).unwrap().manifest;
    let usual = runs(&manifest);
    attempts::leave_room(&mut manifest);
    [usual, runs(&manifest)]
}

#[test]
fn only_a_module_that_charges_reverts_gets_room_for_retries() {
    assert_eq!(runs_in_a_day(3, "", "@monthly", ""), [1, 5]);
    assert_eq!(runs_in_a_day(3, "attempts = 5", "@monthly", ""), [1, 5]);
    assert_eq!(runs_in_a_day(3, "attempts = 1", "@monthly", ""), [1, 1]);
    assert_eq!(runs_in_a_day(3, "attempts = 5", "* 9 L * *", ""), [1, 1], "room would pay the list again");
}

#[test]
fn a_written_budget_follows_the_module_only_if_it_has_room_for_the_stated_attempts() {
    let runs = |recipients: usize, top, cron, totals: usize| {
        let entry = format!(
            "[[policy.allow]]\ntarget = '{TOKEN}'\ncall = 'transfer(address to, uint256 amount)'\n\
             budget = {{ amount = 'amount', per_run = '{recipients} ether', per_day = '{} ether' }}",
            recipients * totals
        );
        runs_in_a_day(recipients, top, cron, &entry)
    };
    let long = MAX_LISTED + 1;
    assert_eq!(runs(long, "attempts = 5", "@monthly", 5), [1, 5], "as 1.0.0-rc.3 imported it");
    assert_eq!(runs(3, "attempts = 5", "@monthly", 5), [1, 5], "the same, with a list that has become shorter");

    assert_eq!(runs(long, "", "@monthly", 1), [1, 1]);
    assert_eq!(runs(long, "", "@monthly", 2), [2, 2]);
    assert_eq!(runs(long, "attempts = 5", "@monthly", 1), [1, 1]);
    assert_eq!(runs(long, "attempts = 2", "0 9,17 * * *", 2), [2, 2]);
}

#[test]
fn a_longer_list_needs_an_entry_of_its_own() {
    let refusal = open(MAX_LISTED + 1, "1", "", "").unwrap_err();
    let entry = &refusal[refusal.find("[[policy.allow]]").unwrap()..];
    let manifest = open(MAX_LISTED + 1, "1", "", entry).unwrap().manifest;
    assert_eq!(entry, budget_entry(&manifest.payments.as_ref().unwrap().summary.unwrap()));
    let limits = limits::explicit(&manifest).unwrap().unwrap().encoded;
    assert!(limits.rules.len() == 1 && limits.rules[0].recipients.is_empty() && limits.budgets.len() == 1);
}

#[test]
fn a_list_that_cannot_be_published_is_refused_with_the_size_that_can() {
    let entry = format!("[[policy.allow]]\ntarget = '{TOKEN}'\ncall = 'transfer(address to, uint256 amount)'");
    for (amount, least) in [("1", 2_400), ("99999.123456", 2_000), ("9999.123456789012345678", 1_700)] {
        let refusal = open(3_000, amount, "", &entry).unwrap_err();
        let fitting: usize = refusal.split_once("holds ").unwrap().1.split(' ').next().unwrap().parse().unwrap();
        assert!(fitting >= least, "{refusal}");
        let code = open(fitting, amount, "", &entry).unwrap().code;
        assert!(code.len() <= MAX_UPLOAD && super::script::is_generated(code.as_bytes()));
        assert!(open(fitting + 2, amount, "", &entry).is_err());
    }
}

#[test]
fn a_list_is_packed_on_request() {
    let rows = Vec::from_iter((0..MAX_LISTED).map(|number| format!("{},9999.123456789012345678\n", recipient(number))));
    let list = List::parse(rows.concat().as_bytes(), TOKEN, 18, None).ok().unwrap();
    let size = |packs| super::script::generate(&list, packs, MAX_UPLOAD).unwrap().len();
    // Under Glamsterdam, a block of 60 million gas stores this many bytes.
    let room = 37_000;
    assert!(size(true) < room && room < size(false));
}

#[test]
fn other_code_is_refused() {
    let follow = format!("follow = {{ curator = '{TOKEN}', name = 'a', notice = 1 }}");
    for top in ["code = 'a.ts'", "steps = [{}]", &follow] {
        assert!(open(1, "1", top, "").unwrap_err().contains("its script is generated"), "{top}");
    }
    assert!(open(1, "-1", "", "").unwrap_err().contains("list.csv, line 2: "));
}
