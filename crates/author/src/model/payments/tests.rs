#![allow(clippy::unwrap_used)]

use std::collections::BTreeMap;

use alloy::primitives::{Address, U256, keccak256};
use ditto_chain::bindings::validator_module::DittoValidatorModule::Limits;
use proptest::prelude::*;

use super::columns::Choices;
use super::expansion::MAX_LISTED;
use super::list::List;
use crate::model::limits::{daily, new_session};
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
    read_with(bytes, &Choices::default())
}

fn read_with(bytes: &[u8], choices: &Choices) -> Result<BTreeMap<Address, U256>, String> {
    let list = List::parse(bytes, TOKEN, 2, choices);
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
        "Recipient,Email address,Wallet,Pay date,Amount\nAnn,a@b.c,@A,31.12.2026,4200.5\nBob,,@B,2026-12-31,7.0000",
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
fn utf_16_is_read_by_its_byte_order_mark() {
    let text = file("name;address;amount\r\nZoë;@A;4\u{a0}200,50 €\r\nJürgen;@B;7 €\r\n");
    for unit in [u16::to_le_bytes, u16::to_be_bytes] {
        let bytes = Vec::from_iter(format!("\u{feff}{text}").encode_utf16().flat_map(unit));
        assert_eq!(read(&bytes), paid(420_050, 700));
        assert!(read(&bytes[2..]).unwrap_err().ends_with("save the file as CSV UTF-8"));
    }
}

fn in_windows_1252(text: &str) -> Vec<u8> {
    file(text).chars().map(|c| if c == '€' { 0x80 } else { c as u8 }).collect()
}

#[test]
fn another_encoding_matters_only_in_a_cell_that_a_payment_needs() {
    let names = "Gehälter März\nEmpfänger;Adresse;Betrag;Büro\nZoë;@A;4.200,50;Köln\nJürgen;@B;7;Zürich";
    assert_eq!(read(&in_windows_1252(names)), paid(420_050, 700));
    for (text, line) in [
        ("to;amount\n@A;5\n@B;7 €", 3),
        ("Zoë;@A;4\u{a0}200", 1),
        ("to;amount\n@A\u{a0};5", 2),
        ("to;amount (€)\n@A;5", 1),
        ("All amounts in £\nto;amount\n@A;5", 1),
        ("to;amount;Währung\n@A;5;€", 2),
        ("@A;5;€", 1),
    ] {
        let refusal = read(&in_windows_1252(text)).unwrap_err();
        assert!(refusal.starts_with(&format!("{line}: ")) && refusal.ends_with("as CSV UTF-8"), "{text}: {refusal}");
    }
    let refusal = |text, choices| read_with(&in_windows_1252(text), &choices).unwrap_err();
    assert!(refusal("id;to;amount\nZoë;@A;5", ids("id")).ends_with("as CSV UTF-8"));
    assert!(refusal("to;amount;Statut\n@A;5;dû", pay_if("Statut", &["dû"])).ends_with("as CSV UTF-8"));
    assert!(refusal("to;amount;Payé\n@A;5;oui", Choices::default()).contains("may mark rows"));
    assert!(refusal("to;Gross pay;Take-home\n@A;5;4 €", Choices::default()).contains("several columns"));
}

#[test]
fn an_amount_with_one_reading_needs_no_other_row() {
    for (written, hundredths) in [
        ("4.20", 420),
        ("4,2000", 420),
        ("0.200", 20),
        ("4,200.00", 420_000),
        ("4 200", 420_000),
        ("CHF 1'000", 100_000),
        ("1234.560", 123_456),
        ("1.000.000", 100_000_000),
    ] {
        assert_eq!(
            read(file(&format!("to;amount\n@A;{written}\n@B;7")).as_bytes()),
            paid(hundredths, 700),
            "{written}"
        );
    }
}

fn ids(column: &str) -> Choices {
    Choices { id: Some(column.to_owned()), ..Choices::default() }
}

fn with_ids(text: &str) -> List {
    List::parse(file(text).as_bytes(), TOKEN, 6, &ids("id")).unwrap()
}

fn pay_if(column: &str, values: &[&str]) -> Choices {
    Choices { pay_if: values.iter().map(|value| format!("{column}={value}")).collect(), ..Choices::default() }
}

/// A sheet in which Ann and Bob have these values in a third column.
fn with_column(name: &str, ann: &str, bob: &str) -> Vec<u8> {
    file(&format!("to,amount,{name}\n@A,5.00,{ann}\n@B,7.00,{bob}")).into_bytes()
}

#[test]
fn a_column_that_may_mark_rows_is_refused_until_it_is_explained() {
    for (name, ann, bob, line) in [
        ("Active", "yes", "no", 3),
        ("Active", "no", "no", 2),
        ("isActive", "1", "0", 3),
        ("Active", "x", "", 3),
        ("Status", "PAID", "due", 2),
        ("Status", "PAID", "PAID", 2),
        ("Status", "approved", "pending", 3),
        ("Status", "klaar", "klaar", 2),
        ("Paid", "yes", "yes", 2),
        ("Paid on", "", "2027-01-03", 3),
        ("Paid on-chain", "yes", "", 2),
        ("Network status", "", "failed", 3),
        ("Token sent", "no", "yes", 3),
        ("Blockchain tx", "0xabc", "", 2),
        ("Tx hash", "0xabc", "", 2),
        ("End date", "", "2026-11-30", 3),
        ("On payroll?", "TRUE", "FALSE", 3),
        ("Notes", "", "already paid in cash", 3),
        ("", "", "inactive", 3),
    ] {
        let sheet = with_column(name, ann, bob);
        let refusal = read(&sheet).unwrap_err();
        assert!(refusal.starts_with(&format!("{line}: the column")), "{name} {ann} {bob}: {refusal}");
        let name = if name.is_empty() { "column 3" } else { name };
        let ignored = Choices { ignored: vec![name.to_lowercase()], ..Choices::default() };
        assert_eq!(read_with(&sheet, &ignored), paid(500, 700), "{name}");
        assert_eq!(read_with(&sheet, &pay_if(name, &[ann, bob])), paid(500, 700), "{name}");
    }
}

#[test]
fn a_column_that_speaks_against_no_row_needs_no_explanation() {
    for (name, ann, bob) in [
        ("Active", "yes", "Yes"),
        ("Status", "due", "due"),
        ("Status", "", ""),
        ("Paid", "no", ""),
        ("Period end", "2027-01-31", "2027-01-31"),
        ("Team", "Sales", "Legal"),
        ("State", "CA", "NY"),
        ("Notes", "includes unpaid leave", ""),
    ] {
        assert_eq!(read(&with_column(name, ann, bob)), paid(500, 700), "{name}");
    }
    let zero = file("to,amount,Active\n@A,5,yes\n@B,7,yes\n@T,0,no");
    assert_eq!(read(zero.as_bytes()), paid(500, 700));
}

#[test]
fn only_the_selected_rows_are_paid() {
    let text = file("to,amount,Status\n@A,9,PAID\n@A,5,Due\n,n/a,left\n@B,7,");
    let list = List::parse(text.as_bytes(), TOKEN, 2, &pay_if("status", &["due", ""])).unwrap();
    assert_eq!((list.summary().total, list.review.left_out), (U256::from(1_200), vec![2, 4]));
    assert!(read_with(text.as_bytes(), &pay_if("Status", &["open"])).unwrap_err().contains("selects no row"));
    assert!(read_with(text.as_bytes(), &pay_if("State", &["due"])).unwrap_err().contains("there are: \"Status\""));
    let units = file("to,amount,Status\n,€,\n@A,5,due");
    assert!(read_with(units.as_bytes(), &pay_if("Status", &["due"])).unwrap_err().starts_with("2: the row \"€\""));
    let no_value = Choices { pay_if: vec!["Status".to_owned()], ..Choices::default() };
    assert!(read_with(text.as_bytes(), &no_value).unwrap_err().contains("such as Active=yes"));
    let two = file("to,amount,Status,Active\n@A,5,due,yes\n@B,7,due,no");
    assert!(
        read_with(two.as_bytes(), &pay_if("Status", &["due"])).unwrap_err().starts_with("3: the column \"Active\"")
    );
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
        let team = ["Legal", ""].get(number).unwrap_or(&"Sales");
        format!("{number},Person {number},{},5,{team},\n", recipient(number))
    };
    let rows = Vec::from_iter((0..12).map(row)).concat();
    let review = with_ids(&format!("id,name,to,amount,Team,Comment\n{rows}99,Gone,@A,0,left,")).review;
    let shown = Vec::from_iter(review.ignored.iter().map(ToString::to_string));
    assert_eq!(shown, [r#""Team" is "" in 1 row, "Legal" in 1 row, "Sales" in 10 rows"#]);
}

#[test]
fn the_expected_total_must_match() {
    let list = with_ids("id;to;amount\na;@A;950.50\nb;@B;4200");
    for total in ["5150.5", "5,150.50", "5.150,50", " 5 150.50 "] {
        list.check_total(total).unwrap();
    }
    let refusal = |total| list.check_total(total).unwrap_err().to_string();
    assert!(refusal("5150.51").contains("add up to 5150.5, and the expected total is 5150.51"));
    assert!(refusal("5k").contains("not an amount"));
    assert!(refusal("5.150").contains("could mean 5.15 or 5150"));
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
        ("@A 4.200\n@B=7", "1: the amount \"4.200\" could mean"),
        ("token_address,receiver,amount\n@T,@A,4.200", "2: the amount \"4.200\" could mean"),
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
fn a_sheet_is_paid_only_in_its_currency_and_on_its_chain() {
    let check = |text: &str, symbol, chain| {
        List::parse(file(text).as_bytes(), TOKEN, 2, &Choices::default()).unwrap().stated.check(
            "a.csv".as_ref(),
            symbol,
            chain,
        )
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
        let list = List::parse(text.as_bytes(), TOKEN, 6, &id_column.map_or_default(ids)).unwrap();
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
        let refusal = List::parse(file(text).as_bytes(), TOKEN, 2, &ids("id")).unwrap_err().cause.to_string();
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
    fn one_separator_before_three_digits_is_never_guessed(amount in "[1-9][0-9]{0,2}[.,][0-9]{3}", other in "[1-9][0-9]{0,4}([.,]50)?") {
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

const MONTHLY: &str = "[[triggers]]\ncron = '0 9 L * *'";

/// Opens a workflow that pays this amount to so many recipients, with further text before its tables and in `[payments]`.
fn open(recipients: usize, amount: &str, top: &str, end: &str) -> Result<Project, String> {
    let directory = tempfile::tempdir().unwrap();
    let rows = Vec::from_iter((0..recipients).map(|number| format!("Secret,{},{amount}\n", recipient(number))));
    std::fs::write(directory.path().join("list.csv"), format!("name,address,amount\n{}", rows.concat())).unwrap();
    let manifest = format!(
        "name = 'pay'\ntarget_chain = 1\n{top}\n[policy]\nmax_fee_per_gas = '1 gwei'\n\
         [payments]\nfile = 'list.csv'\ntoken = '{TOKEN}'\ndecimals = 18\n{end}"
    );
    std::fs::write(directory.path().join(MANIFEST), manifest).unwrap();
    Project::open(directory.path(), &[]).map_err(|error| format!("{error:#}"))
}

#[test]
fn the_chain_limits_the_recipients_and_the_total() {
    let project = open(MAX_LISTED, "2.50", "", MONTHLY).unwrap();
    assert!(!project.code.contains("Secret"));
    publication::policy(&project.manifest).unwrap();
    let limits = new_session::limits(&project.manifest);
    let total = U256::from(MAX_LISTED) * U256::from(2_500_000_000_000_000_000_u64);
    assert_eq!(limits.rules[0].recipients.len(), MAX_LISTED);
    assert_eq!([limits.budgets[0].maxPerOperation, limits.budgets[0].maxPerDay], [total; 2]);
    assert!(limits.rules[1].target.is_zero(), "the limit on fees still has room");
}

/// The runs that a day's budget allows: on today's module, and on one that charges reverted runs.
fn runs_in_a_day(recipients: usize, top: &str, cron: &str, entry: &str) -> [u8; 2] {
    let end = format!("any_recipient = {}\n[[triggers]]\ncron = '{cron}'\n{entry}", recipients > MAX_LISTED);
    let written = open(recipients, "1", top, &end).unwrap().manifest;
    [false, true].map(|charges_reverts| {
        let mut manifest = written.clone();
        daily::derive(&mut manifest, charges_reverts, |_, limit| limit).unwrap();
        let budget = limits::explicit(&manifest).unwrap().unwrap().encoded.budgets.remove(0);
        assert_eq!(budget.maxPerOperation, U256::from(recipients) * U256::from(10_u64.pow(18)));
        (budget.maxPerDay / budget.maxPerOperation).to::<u8>()
    })
}

#[test]
fn the_budget_covers_what_the_schedule_pays() {
    assert_eq!(runs_in_a_day(3, "", "0 9,17 L * *", ""), [2, 10]);
    assert_eq!(runs_in_a_day(MAX_LISTED + 1, "", "0 9,17 L * *", ""), [2, 10]);
    assert_eq!(runs_in_a_day(3, "", "0 9 * * *", ""), [2, 10], "yesterday's run may be late");
}

#[test]
fn only_a_module_that_charges_reverts_gets_room_for_retries() {
    assert_eq!(runs_in_a_day(3, "", "@monthly", ""), [1, 5]);
    assert_eq!(runs_in_a_day(3, "attempts = 5", "@monthly", ""), [1, 5]);
    assert_eq!(runs_in_a_day(3, "attempts = 1", "@monthly", ""), [1, 1]);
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

fn own_entry(call: &str, rest: &str) -> String {
    format!("[[policy.allow]]\ntarget = '{TOKEN}'\ncall = '{call}'\n{rest}")
}

fn limits_of(recipients: usize, end: &str) -> Limits {
    new_session::limits(&open(recipients, "1", "", &format!("{end}\n{MONTHLY}")).unwrap().manifest)
}

#[test]
fn an_own_entry_keeps_the_recipients_and_the_budget_that_it_does_not_state() {
    let generated = limits_of(3, "");
    for call in ["transfer(address dst, uint256 wad)", "transfer(address,uint256)", "0xa9059cbb"] {
        assert_eq!(limits_of(3, &own_entry(call, "")), generated, "{call}");
    }
    let own = |rest: &str| limits_of(3, &own_entry("transfer(address to, uint256 amount)", rest));
    let larger = own("budget = { amount = 'amount', per_day = '9 ether' }");
    assert_eq!(larger.rules[0].recipients, generated.rules[0].recipients);
    assert_eq!(larger.budgets[0].maxPerDay, generated.budgets[0].maxPerDay * U256::from(3));
    for argument in ["to", "0"] {
        assert_eq!(own(&format!("where.{argument} = ['{ANN}', '{BOB}']")).rules[0].recipients.len(), 2);
    }
}

#[test]
fn a_longer_list_must_give_up_the_limit_on_recipients_by_name() {
    for entry in [String::new(), own_entry("transfer(address to, uint256 amount)", "")] {
        assert!(open(MAX_LISTED + 1, "1", "", &entry).unwrap_err().contains("`any_recipient = true`"));
    }
    let limits = limits_of(MAX_LISTED + 1, "any_recipient = true");
    assert!(limits.rules[0].recipients.is_empty());
    assert_eq!(limits.budgets[0].maxPerDay, U256::from(MAX_LISTED + 1) * U256::from(10_u64.pow(18)));
}

#[test]
fn a_selection_needs_the_total() {
    let selection = "pay_if = ['name=Secret']";
    assert!(open(2, "1", "", selection).unwrap_err().contains("`payments.total` is missing"));
    open(2, "1", "", &format!("{selection}\ntotal = '2'")).unwrap();
}

#[test]
fn a_list_that_cannot_be_published_is_refused_with_the_size_that_can() {
    let end = "any_recipient = true";
    for (amount, least) in [("1", 2_400), ("99999.123456", 2_000), ("9999.123456789012345678", 1_700)] {
        let refusal = open(3_000, amount, "", end).unwrap_err();
        let fitting: usize = refusal.split_once("holds ").unwrap().1.split(' ').next().unwrap().parse().unwrap();
        assert!(fitting >= least, "{refusal}");
        let code = open(fitting, amount, "", end).unwrap().code;
        assert!(code.len() <= MAX_UPLOAD && super::script::is_generated(code.as_bytes()));
        assert!(open(fitting + 2, amount, "", end).is_err());
    }
}

#[test]
fn a_list_is_packed_on_request() {
    let rows = Vec::from_iter((0..MAX_LISTED).map(|number| format!("{},9999.123456789012345678\n", recipient(number))));
    let list = List::parse(rows.concat().as_bytes(), TOKEN, 18, &Choices::default()).ok().unwrap();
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
