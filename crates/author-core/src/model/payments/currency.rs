//! Recognises the names of currencies and tokens, and compares them with a token's symbol.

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

/// A name in capitals, without a bridge's suffix as in `USDC.e`.
fn code(name: &str) -> String {
    let name = name.to_uppercase().replace('₮', "T");
    let code = match name.as_str() {
        "$" | "US$" | "DOLLAR" | "DOLLARS" | "US DOLLAR" => "USD",
        "€" | "EURO" | "EUROS" => "EUR",
        "£" => "GBP",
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
    FIAT.iter().chain(&TOKENS).chain(&DOLLARS).any(|known| *known == code)
}

/// The currencies in a title or in a column's name, as words or signs.
pub(super) fn named_in(text: &str) -> impl Iterator<Item = &str> {
    let signs = text.matches(|c| matches!(c, '$' | '¢'..='¥' | '฿' | '\u{20a0}'..='\u{20cf}'));
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| is_known(word)).chain(signs)
}

/// Whether an amount in this currency is the same amount of the token with this symbol, as dollars are of USDC.
pub(super) fn is_paid_by(currency: &str, symbol: &str) -> bool {
    let currency = code(currency);
    let symbol = code(symbol);
    currency == symbol
        || (FIAT.contains(&currency.as_str()) && symbol.contains(&currency))
        || (currency == "USD" && DOLLARS.contains(&symbol.as_str()))
}
