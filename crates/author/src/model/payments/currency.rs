//! Recognises the names of currencies and tokens, and compares them with a token's symbol.

use ditto_host::text::UNDECODED;

/// Codes of ISO 4217 in which salaries are common.
const FIAT: [&str; 48] = [
    "AED", "ARS", "AUD", "BDT", "BGN", "BRL", "CAD", "CHF", "CLP", "CNY", "COP", "CZK", "DKK", "EGP", "EUR", "GBP",
    "GHS", "HKD", "HUF", "IDR", "ILS", "INR", "JPY", "KES", "KRW", "KZT", "LKR", "MXN", "MYR", "NGN", "NOK", "NZD",
    "PHP", "PKR", "PLN", "RON", "RSD", "RUB", "SAR", "SEK", "SGD", "THB", "TRY", "TWD", "UAH", "USD", "VND", "ZAR",
];
const TOKENS: [&str; 14] =
    ["USDC", "USDT", "USDS", "USDE", "PYUSD", "EURC", "EURE", "ETH", "WETH", "BTC", "WBTC", "BNB", "MATIC", "ARB"];
/// Tokens that are worth a dollar, although their symbols do not say so.
const DOLLARS: [&str; 4] = ["DAI", "WXDAI", "GHO", "FRAX"];
/// Names that several currencies share, so that no token pays them.
const AMBIGUOUS: [&str; 7] = ["PESO", "PESOS", "FRANCS", "KRONER", "KRONOR", "DIRHAMS", "SHILLINGS"];
/// The names of other countries' dollars.
const OTHER_DOLLARS: [(&str, &str); 6] = [
    ("canadian dollar", "CAD"),
    ("australian dollar", "AUD"),
    ("zealand dollar", "NZD"),
    ("singapore dollar", "SGD"),
    ("kong dollar", "HKD"),
    ("taiwan dollar", "TWD"),
];

/// Normalizes a currency's name or sign to its code, without a bridge's suffix as in `USDC.e`.
fn code(name: &str) -> String {
    let name = name.to_uppercase().replace('₮', "T");
    let code = match name.as_str() {
        "$" | "US$" | "DOLLAR" | "DOLLARS" | "US DOLLAR" => "USD",
        "€" | "EURO" | "EUROS" => "EUR",
        "£" | "POUNDS" => "GBP",
        "R$" | "REAIS" => "BRL",
        "C$" | "CA$" => "CAD",
        "A$" | "AU$" => "AUD",
        "HK$" => "HKD",
        "MX$" => "MXN",
        "NZ$" => "NZD",
        "S$" => "SGD",
        "ZŁ" | "ZLOTY" => "PLN",
        "KČ" => "CZK",
        "¥" | "YEN" => "JPY",
        "₦" | "NAIRA" => "NGN",
        "₹" | "RUPEES" => "INR",
        "ETHER" => "ETH",
        "USDT0" => "USDT",
        other => other.strip_suffix(".E").unwrap_or(other),
    };
    code.to_owned()
}

/// Whether a word is a currency even where no header says so.
pub(super) fn is_known(word: &str) -> bool {
    let code = code(word);
    FIAT.iter().chain(&TOKENS).chain(&DOLLARS).chain(&AMBIGUOUS).any(|known| *known == code)
}

/// Whether a word is one character that did not decode, as `€` and `£` are in a file of Windows-1252.
pub(super) fn may_be_sign(word: &str) -> bool {
    word.chars().eq([UNDECODED])
}

/// The currencies in a title or in a column's name, as words or signs.
pub(super) fn named_in(text: &str) -> impl Iterator<Item = &str> {
    let lower = text.to_lowercase();
    let dollar = OTHER_DOLLARS.iter().find(|(name, _)| lower.contains(name)).map(|(_, code)| *code);
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| is_known(word));
    let words = words.map(move |word| match dollar {
        Some(other_dollar) if code(word) == "USD" => other_dollar,
        _ => word,
    });
    let signs = text.matches(|c| matches!(c, '¢'..='¥' | '฿' | '\u{20a0}'..='\u{20cf}'));
    words.chain(signs).chain(text.split_inclusive('$').filter_map(dollar_sign))
}

/// The dollar sign that ends a text, with the one or two letters of its country, as in `HK$`.
fn dollar_sign(text: &str) -> Option<&str> {
    let before = text.strip_suffix('$')?.trim_end_matches(|c: char| c.is_ascii_uppercase());
    let sign = &text[before.len()..];
    Some(if sign.len() <= 3 { sign } else { "$" })
}

/// Whether an amount in this currency is the same amount of the token with this symbol, as dollars are of USDC.
pub(super) fn is_paid_by(currency: &str, symbol: &str) -> bool {
    let currency = code(currency);
    let symbol = code(symbol);
    currency == symbol
        || (FIAT.contains(&currency.as_str()) && symbol.contains(&currency))
        || (currency == "USD" && DOLLARS.contains(&symbol.as_str()))
}
