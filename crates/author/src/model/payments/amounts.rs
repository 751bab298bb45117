//! Reads amounts as people write them. `4,200` is 4200 in London and 4.2 in Berlin, and one sheet can mix both habits,
//! so such an amount is refused.

use alloy::primitives::U256;
use ditto_host::text::UNDECODED;

use crate::model::payments::error::{Cause, Mistake};

/// What may stand before or after a number; longer names first. Other letters may be a factor, as in `4.2k`.
const CURRENCIES: [&str; 12] = ["USDC", "USDT", "EURC", "USD", "US$", "EUR", "GBP", "CHF", "DAI", "$", "€", "£"];
const MINUS: [char; 3] = ['-', '−', '–'];
/// The module counts a day's budget in 224 bits, and the sum of all rows must fit.
const MAX_BITS: usize = 208;

/// The character before the decimals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    Point,
    Comma,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Decimal {
    whole: String,
    /// Without zeros at the end.
    fraction: String,
}

/// An amount as it is written, with its reading for each decimal mark. At least one reading is valid.
pub(super) struct Written<'a> {
    text: &'a str,
    pub currency: Option<&'static str>,
    with_point: Option<Decimal>,
    with_comma: Option<Decimal>,
}

impl<'a> Written<'a> {
    pub(super) fn parse(text: &'a str) -> Result<Self, Cause> {
        if text.is_empty() {
            return Err(Cause::NoAmount);
        }
        let (currency, number) = without_currency(text);
        // A spreadsheet's format for accounting shows zero as a currency with a dash.
        let number = if currency.is_some() && number == "-" { "0" } else { number };
        let with_point = Decimal::read(number, Mark::Point);
        let with_comma = Decimal::read(number, Mark::Comma);
        if with_point.is_some() || with_comma.is_some() {
            return Ok(Self { text, currency, with_point, with_comma });
        }
        Err(if is_negative(number) {
            Cause::Negative(text.into())
        } else if has_exponent(number) {
            Cause::Exponent(text.into())
        } else {
            Cause::NotAnAmount(text.into())
        })
    }

    pub(super) fn is_zero(&self) -> bool {
        let mut readings = self.with_point.iter().chain(&self.with_comma);
        readings.all(|number| number.fraction.is_empty() && number.whole.bytes().all(|digit| digit == b'0'))
    }

    /// The decimal mark, if the amount makes sense with only one.
    fn mark(&self) -> Option<Mark> {
        match (&self.with_point, &self.with_comma) {
            (Some(_), None) => Some(Mark::Point),
            (None, Some(_)) => Some(Mark::Comma),
            _ => None,
        }
    }

    /// The amount in the token's smallest unit.
    pub(super) fn units(&self, decimals: u8) -> Result<U256, Cause> {
        let number = match (&self.with_point, &self.with_comma) {
            (Some(point), Some(comma)) if point != comma => {
                return Err(Cause::AmbiguousAmount(self.text.into(), point.to_string(), comma.to_string()));
            }
            (Some(number), _) | (None, Some(number)) => number,
            (None, None) => return Err(Cause::NotAnAmount(self.text.into())),
        };
        let width = usize::from(decimals);
        if number.fraction.len() > width {
            return Err(Cause::TooManyDecimals(self.text.into(), decimals));
        }
        let units = U256::from_str_radix(&format!("0{}{:0<width$}", number.whole, number.fraction), 10);
        units.ok().filter(|units| units.bit_len() <= MAX_BITS).ok_or_else(|| Cause::AmountTooLarge(self.text.into()))
    }
}

/// Whether a cell is meant as a number, even if it is no valid amount, or its currency's sign did not decode.
pub(super) fn is_number(cell: &str) -> bool {
    matches!(Written::parse(cell.replace(UNDECODED, "").trim()), Ok(_) | Err(Cause::Negative(_) | Cause::Exponent(_)))
}

/// Refuses amounts with different decimal marks, because `4,20` among points may be a mistyped `4,200`. Each comes with its line.
pub(super) fn check_marks<'a>(amounts: impl Iterator<Item = (u64, &'a Written<'a>)>) -> Result<(), Mistake> {
    let mut marked = amounts.filter(|(_, amount)| amount.mark().is_some());
    let Some((first_line, first)) = marked.next() else { return Ok(()) };
    match marked.find(|(_, amount)| amount.mark() != first.mark()) {
        Some((line, other)) => Err(Cause::MixedMarks(other.text.into(), first_line).at(line)),
        None => Ok(()),
    }
}

impl Decimal {
    fn read(number: &str, mark: Mark) -> Option<Self> {
        let (decimal, thousands) = match mark {
            Mark::Point => ('.', ','),
            Mark::Comma => (',', '.'),
        };
        let (whole, fraction) = match number.split_once(decimal) {
            Some(("", fraction)) => ("0", fraction),
            Some(parts) => parts,
            None => (number, "0"),
        };
        let is_separator = |c: &char| *c == thousands || c.is_whitespace() || matches!(c, '\'' | '’');
        let groups: Vec<&str> = whole.split(whole.chars().find(is_separator).unwrap_or(thousands)).collect();
        let is_grouped = match groups.as_slice() {
            [first, rest @ ..] if !rest.is_empty() => {
                first.len() <= 3 && !first.starts_with('0') && rest.iter().all(|group| group.len() == 3)
            }
            _ => true,
        };
        (is_grouped && groups.iter().copied().all(is_digits) && is_digits(fraction))
            .then(|| Self { whole: groups.concat(), fraction: fraction.trim_end_matches('0').to_owned() })
    }
}

impl std::fmt::Display for Decimal {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let point = if self.fraction.is_empty() { "" } else { "." };
        write!(f, "{}{point}{}", self.whole, self.fraction)
    }
}

pub(super) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn without_currency(text: &str) -> (Option<&'static str>, &str) {
    let found = CURRENCIES.into_iter().find_map(|currency| {
        let number = text.strip_prefix(currency).or_else(|| text.strip_suffix(currency))?;
        Some((Some(currency), number.trim()))
    });
    found.unwrap_or((None, text))
}

/// Accountants write the sign last, or parentheses instead.
fn is_negative(number: &str) -> bool {
    let in_parentheses = number.strip_circumfix('(', ')');
    let unsigned = number.strip_prefix(MINUS).or_else(|| number.strip_suffix(MINUS)).or(in_parentheses);
    unsigned.is_some_and(|unsigned| is_plain(without_currency(unsigned.trim()).1))
}

pub(super) fn has_exponent(number: &str) -> bool {
    let parts = number.split_once(['e', 'E']);
    parts.is_some_and(|(mantissa, exponent)| is_plain(mantissa) && is_digits(exponent.trim_start_matches(['+', '-'])))
}

fn is_plain(number: &str) -> bool {
    [Mark::Point, Mark::Comma].into_iter().any(|mark| Decimal::read(number, mark).is_some())
}
