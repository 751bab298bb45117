//! Says what a workflow does and when, in words for an account's owner: no slots, cron fields or raw amounts.

use std::collections::{BTreeMap, BTreeSet};

use alloy::dyn_abi::DynSolValue;
use alloy::primitives::{Address, U256};
use alloy::sol_types::SolCall;
use chrono::{DateTime, Utc};
use ditto_host::counted;
use ditto_sandbox_api::Call;
use ditto_workflow::registry::Workflow;
use ditto_workflow::registry::triggers::{Comparison, Condition, KIND_CRON, Trigger};

use crate::model::amount::Amount;
use crate::model::decoder::Decoder;
use crate::model::describe;
use crate::model::erc20::{balanceOfCall, transferCall, transferFromCall};
use crate::model::grant::Grant;
use crate::model::tokens::Units;
use crate::model::units::{in_groups, in_largest_unit};

const DAY: i64 = 86_400;
const WEEKDAYS: [&str; 7] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
/// Longer lists are only counted.
const LISTED: usize = 4;

alloy::sol! {
    /// Chainlink's price feeds. The second word of a round is its price.
    function latestRoundData();
    function latestAnswer();
}

/// A payment from the account.
pub(crate) struct Transfer {
    /// `None` is ether.
    pub token: Option<Address>,
    pub to: Address,
    pub amount: U256,
}

impl Transfer {
    pub(crate) fn from_call(call: &Call) -> Option<Self> {
        let target = Address::from(call.to);
        let value = U256::from_be_bytes(call.value);
        match transferCall::abi_decode(&call.data) {
            Ok(transferCall { to, amount }) if value.is_zero() => Some(Self { token: Some(target), to, amount }),
            _ => call.data.is_empty().then_some(Self { token: None, to: target, amount: value }),
        }
    }
}

/// The payments of calls that do nothing else.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Payments {
    /// The sums by token; `None` is ether.
    pub sums: BTreeMap<Option<Address>, U256>,
    recipients: BTreeSet<Address>,
}

impl Payments {
    /// `None` unless every call is a transfer or redeems a grant. Another call may provide the funds.
    pub(crate) fn from_calls(calls: &[Call]) -> Option<Self> {
        let mut payments = Self::default();
        for call in calls.iter().filter(|call| Grant::redeemed_by(call).is_none()) {
            let Transfer { token, to, amount } = Transfer::from_call(call)?;
            payments.add(token, to, amount);
        }
        (!payments.sums.is_empty()).then_some(payments)
    }

    fn add(&mut self, token: Option<Address>, to: Address, amount: U256) {
        let sum = self.sums.entry(token).or_default();
        *sum = sum.saturating_add(amount);
        self.recipients.insert(to);
    }

    /// Formats them, such as `3,800 USDC to 0x3333…3333`.
    pub(crate) fn in_words(&self, units: &Units) -> String {
        let sums = list(self.sums.iter().map(|(token, sum)| amount(*token, *sum, units)).collect());
        match Vec::from_iter(&self.recipients)[..] {
            [only] => format!("{sums} to {}", short(*only)),
            _ => format!("{sums} to {}", counted(self.recipients.len(), "recipient")),
        }
    }
}

/// The payments of calls that do nothing else, in words. They may instead all be `transferFrom` one other holder.
pub(crate) fn paid(calls: &[Call], units: &Units) -> Option<String> {
    if let Some(payments) = Payments::from_calls(calls) {
        return Some(payments.in_words(units));
    }
    let mut payments = Payments::default();
    let mut payer = None;
    for call in calls {
        let transferFromCall { from, to, amount } = transferFromCall::abi_decode(&call.data).ok()?;
        // An NFT has the same function, and no decimals.
        let is_token = units.here(call.to.into()).is_some();
        if !is_token || *payer.get_or_insert(from) != from {
            return None;
        }
        payments.add(Some(call.to.into()), to, amount);
    }
    Some(format!("{} from {}", payments.in_words(units), short(payer?)))
}

/// An amount of a token, or of ether.
pub(crate) fn amount(token: Option<Address>, amount: U256, units: &Units) -> String {
    let text = match token.map(|token| (token, units.here(token))) {
        None => Amount(amount).to_string(),
        Some((_, Some(unit))) if unit.symbol.is_some() => unit.in_words(amount),
        Some((token, Some(unit))) => format!("{} of token {}", unit.in_words(amount), short(token)),
        Some((token, None)) => format!("{amount} units of token {}", short(token)),
    };
    with_groups(&text)
}

/// Groups the digits with which a text begins.
fn with_groups(text: &str) -> String {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    format!("{}{}", in_groups(&text[..digits]), &text[digits..])
}

/// `every day`, or `in all` for a grant that never renews.
pub(crate) fn period(grant: &Grant) -> String {
    grant.period_seconds.map_or_else(|| "in all".to_owned(), every)
}

/// Describes a grant, such as `up to 10 USDC every day from wallet 0x3333…3333`.
pub(crate) fn grant(grant: &Grant, units: &Units) -> String {
    let period = period(grant);
    format!(
        "up to {} {period} from wallet {}",
        amount(grant.token, grant.allowance, units),
        short(grant.delegation.delegator)
    )
}

/// One sentence about a workflow. `steps` are its calls, unless a script decides them.
pub(crate) fn exact(workflow: &Workflow, steps: Option<&[Call]>, slot_seconds: u64, decoder: &Decoder) -> String {
    with_conditions(workflow, steps, slot_seconds, decoder, &|condition| exact_condition(condition, decoder))
}

/// Like [`exact`], without the numbers whose unit is unknown. `prices` has the names of price feeds.
pub(crate) fn plain(
    workflow: &Workflow,
    steps: Option<&[Call]>,
    slot_seconds: u64,
    decoder: &Decoder,
    prices: &BTreeMap<Address, String>,
) -> String {
    with_conditions(workflow, steps, slot_seconds, decoder, &|condition| plain_condition(condition, decoder, prices))
}

fn with_conditions(
    workflow: &Workflow,
    steps: Option<&[Call]>,
    slot_seconds: u64,
    decoder: &Decoder,
    describe_condition: &dyn Fn(&Condition) -> String,
) -> String {
    let what = match (steps, steps.and_then(|steps| paid(steps, &decoder.units))) {
        (_, Some(payments)) => format!("Pays {payments}"),
        (Some([call]), None) => {
            let name = call.data.first_chunk().and_then(|selector| decoder.name(*selector));
            format!("Calls {}{}", name.map_or_default(|name| format!("{name} of ")), short(call.to.into()))
        }
        (Some(calls), None) => format!("Makes {}", counted(calls.len(), "call")),
        (None, None) => "Runs a script".to_owned(),
    };
    let feeds = workflow.options.iter().flat_map(|options| &options.feed_triggers);
    let mut when: Vec<String> = feeds.map(|name| format!("on each new value of {name}")).collect();
    let mut times = Vec::new();
    let mut calendars = Vec::new();
    let crossing = workflow.crossing().map(|crossing| crossing.trigger);
    let mut limits = String::new();
    for (index, trigger) in (0..=u8::MAX).zip(workflow.triggers.as_deref().unwrap_or_default()) {
        match trigger {
            Trigger::Interval { every: 1, .. } => {}
            Trigger::Interval { every, .. } => times.push(self::every(every.saturating_mul(slot_seconds))),
            Trigger::Cron(cron) => calendars.push((cron.as_str(), "UTC")),
            Trigger::Calendar(calendar) => calendars.push((calendar.fields(), calendar.zone())),
            Trigger::Event(event) => {
                let name = decoder.event(event.signature).unwrap_or_else(|| "an event".to_owned());
                when.push(format!("after {} of {}", name.split('(').next().unwrap_or_default(), short(event.emitter)));
            }
            Trigger::Condition(condition) => {
                when.push(format!(
                    "{} {}",
                    if crossing == Some(index) { "as soon as" } else { "while" },
                    describe_condition(condition)
                ));
            }
            Trigger::Limit(limit) => {
                if limit.interval_seconds > 0 {
                    limits += &format!(", at most {}", every(limit.interval_seconds));
                }
                match limit.count {
                    0 => {}
                    1 => limits += ", only once",
                    count => limits += &format!(", {count} times in all"),
                }
            }
        }
    }
    times.splice(..0, schedules(&calendars));
    let has_any = workflow.options.as_ref().is_ok_and(|options| options.any_event);
    let times = times.join(", if also ");
    let when = when.join(if has_any { ", or " } else { " and " });
    match (times.is_empty(), when.is_empty()) {
        (true, true) if limits.is_empty() => format!("{what} {}.", every(slot_seconds)),
        (true, true) => format!("{what} as soon as possible{limits}."),
        (false, false) => format!("{what} {times}, but only {when}{limits}."),
        _ => format!("{what} {times}{when}{limits}."),
    }
}

/// Whether a condition compares the price of one of Chainlink's feeds.
pub(crate) fn reads_price(condition: &Condition) -> bool {
    match condition.position {
        0 => condition.data[..] == latestAnswerCall::SELECTOR,
        1 => condition.data[..] == latestRoundDataCall::SELECTOR,
        _ => false,
    }
}

fn plain_condition(condition: &Condition, decoder: &Decoder, prices: &BTreeMap<Address, String>) -> String {
    let is_price = reads_price(condition);
    let unit = if is_price {
        decoder.units.of(condition.chain_id, condition.target)
    } else {
        describe::unit(condition, decoder)
    };
    let level = match &condition.operands[..] {
        // The highest bit is a sign.
        [only] => U256::try_from_be_slice(only).filter(|level| !level.bit(255)),
        _ => None,
    };
    let level = match (level, unit) {
        (Some(level), Some(unit)) => with_groups(&unit.in_words(level)),
        (Some(U256::ZERO), None) => "0".to_owned(),
        _ if condition.comparison == Comparison::OneOf => "the chosen values".to_owned(),
        _ => "the chosen value".to_owned(),
    };
    let subject = match (prices.get(&condition.target), balanceOfCall::abi_decode(&condition.data)) {
        (Some(name), _) if is_price => format!("the price of {name}"),
        (None, _) if is_price => format!("the price at {}", short(condition.target)),
        (_, Ok(balanceOfCall { account })) if unit.is_some() => format!("the balance of {}", short(account)),
        _ => compared(condition, decoder, "a reading"),
    };
    format!("{subject} {} {level}", describe::comparison(condition.comparison))
}

fn exact_condition(condition: &Condition, decoder: &Decoder) -> String {
    format!("{} {}", compared(condition, decoder, "a value"), describe::threshold(condition, decoder))
}

/// The function and the contract that a condition reads.
fn compared(condition: &Condition, decoder: &Decoder, unnamed: &str) -> String {
    let name = condition.data.first_chunk().and_then(|selector| decoder.name(*selector)).unwrap_or(unnamed);
    let subject = match decoder.arguments(&condition.data).as_ref().map(|(_, arguments)| &arguments[..]) {
        Some([DynSolValue::Address(holder), ..]) => format!("{} at ", short(*holder)),
        _ => String::new(),
    };
    format!("{name} of {subject}{}", short(condition.target))
}

/// Describes a period, such as `every 5 minutes`.
pub(crate) fn every(seconds: u64) -> String {
    let (count, unit) = in_largest_unit(seconds);
    if count == 1 { format!("every {unit}") } else { format!("every {count} {unit}s") }
}

/// A field of a cron schedule, with a sample time for each of its values.
struct CronField {
    index: usize,
    /// A Unix time at which the field has its first value.
    first: i64,
    /// Seconds from one sample to the next.
    step: i64,
    count: usize,
}

const MINUTE_FIELD: CronField = CronField { index: 0, first: 0, step: 60, count: 60 };
const HOUR_FIELD: CronField = CronField { index: 1, first: 0, step: 3_600, count: 24 };
const DAY_FIELD: CronField = CronField { index: 2, first: 0, step: DAY, count: 31 };
/// Samples the middle of each month of 1970.
const MONTH_FIELD: CronField = CronField { index: 3, first: 14 * DAY, step: 365 * DAY / 12, count: 12 };
/// The fifth of January 1970 was a Monday.
const WEEKDAY_FIELD: CronField = CronField { index: 4, first: 4 * DAY, step: DAY, count: 7 };

impl CronField {
    fn sample(&self, value: usize) -> Option<DateTime<Utc>> {
        DateTime::from_timestamp(self.first + value as i64 * self.step, 0)
    }

    /// The values that this text of the field matches, from 0.
    fn values(&self, text: &str) -> Vec<usize> {
        let mut fields = ["*"; 5];
        fields[self.index] = text;
        let Ok(Trigger::Cron(cron)) = Trigger::parse(KIND_CRON, fields.join(" ").as_bytes()) else { return Vec::new() };
        let times = (0..self.count).map_while(|value| self.sample(value));
        times.enumerate().filter(|(_, time)| cron.is_time_matching(time).unwrap_or(false)).map(|(at, _)| at).collect()
    }
}

/// Describes schedules, each with its zone. The days `29L` and `30L` are published as two schedules.
fn schedules(all: &[(&str, &str)]) -> Vec<String> {
    if let [(first, zone), (second, second_zone)] = all
        && zone == second_zone
    {
        for day in [29, 30] {
            let with_days = |days: &str| first.replace(&format!(" {day},L "), &format!(" {days} "));
            if first != second && with_days(&format!("28-{day}")) == *second {
                return vec![format!(
                    "{} (or on a shorter month's last day)",
                    schedule(&with_days(&day.to_string()), zone)
                )];
            }
        }
    }
    all.iter().map(|(fields, zone)| schedule(fields, zone)).collect()
}

/// Describes a schedule, such as `on the last day of each month, 09:00 Berlin`.
fn schedule(fields: &str, zone: &str) -> String {
    let [minutes, hours, days, months, weekdays] = Vec::from_iter(fields.split_whitespace())[..] else {
        return "on a schedule".to_owned();
    };
    let minutes = MINUTE_FIELD.values(minutes);
    let hours = HOUR_FIELD.values(hours);
    let times: Vec<usize> =
        hours.iter().flat_map(|hour| minutes.iter().map(move |minute| 60 * hour + minute)).collect();
    let clock = |time: &usize| format!("{:02}:{:02}", time / 60, time % 60);
    let zone = if zone.starts_with("Etc/") { zone } else { zone.rsplit('/').next().unwrap_or(zone) }.replace('_', " ");
    let pauses: BTreeSet<usize> = times.windows(2).map(|pair| pair[1] - pair[0]).collect();
    let days = self::days(days, months, weekdays);
    let times = match (&times[..], &Vec::from_iter(pauses)[..]) {
        _ if times.len() <= LISTED => {
            let days = days.as_deref().unwrap_or("every day");
            return format!("{days}, {} {zone}", list(times.iter().map(clock).collect()));
        }
        (_, [pause]) if times.len() * pause == 24 * 60 && days.is_none() => return every(60 * *pause as u64),
        ([first, .., last], [pause]) => {
            format!("{} from {} to {}", every(60 * *pause as u64), clock(first), clock(last))
        }
        ([first, .., last], _) => format!("{} times from {} to {}", times.len(), clock(first), clock(last)),
        _ => String::new(),
    };
    format!("{}, {times} {zone}", days.as_deref().unwrap_or("every day"))
}

/// Describes the days of a schedule; `None` for every day.
fn days(days: &str, months: &str, weekdays: &str) -> Option<String> {
    let months = MONTH_FIELD.values(months);
    let names = months.iter().filter_map(|month| MONTH_FIELD.sample(*month)).map(|date| date.format("%B").to_string());
    let months = (months.len() < 12).then(|| list(names.collect()));
    let (last, numbers): (Vec<&str>, Vec<&str>) = days.split(',').partition(|day| day.eq_ignore_ascii_case("L"));
    let of_month = (days != "*").then(|| {
        let numbers = DAY_FIELD.values(&numbers.join(","));
        let mut names: Vec<String> = numbers.iter().map(|day| ordinal(day + 1)).collect();
        if !last.is_empty() {
            names.push("last".to_owned());
        }
        let days = if names.len() > LISTED {
            format!("up to {} days", names.len())
        } else {
            format!("the {} day", list(names))
        };
        format!("on {days} of {}", months.as_deref().unwrap_or("each month"))
    });
    let of_week = (weekdays != "*").then(|| match &WEEKDAY_FIELD.values(weekdays)[..] {
        [0, 1, 2, 3, 4] => "every weekday".to_owned(),
        all => format!("every {}", list(all.iter().map(|day| WEEKDAYS[*day].to_owned()).collect())),
    });
    let of_week = of_week.or_else(|| (of_month.is_none() && months.is_some()).then(|| "every day".to_owned()));
    let of_week = of_week.map(|days| match &months {
        Some(months) => format!("{days} in {months}"),
        None => days,
    });
    of_month.into_iter().chain(of_week).reduce(|one, other| format!("{one} and {other}"))
}

fn ordinal(day: usize) -> String {
    let endings = if (11..=13).contains(&day) { &[][..] } else { &["th", "st", "nd", "rd"] };
    format!("{day}{}", endings.get(day % 10).unwrap_or(&"th"))
}

/// Joins items as in `a, b and c`.
pub(crate) fn list(mut items: Vec<String>) -> String {
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last } else { format!("{} and {last}", items.join(", ")) }
}

pub(crate) fn short(address: Address) -> String {
    let text = address.to_string();
    format!("{}…{}", &text[..6], &text[38..])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tokens::Unit;

    #[test]
    fn a_late_day_of_the_month_is_one_schedule() {
        let words = "on the 30th day of each month, 09:00 UTC (or on a shorter month's last day)";
        assert_eq!(schedules(&[("0 9 30,L * *", "UTC"), ("0 9 28-30 * *", "UTC")]), [words]);
        assert_eq!(schedules(&[("0 9 30,L * *", "UTC"), ("0 9 28-29 * *", "UTC")]).len(), 2);
    }

    #[test]
    fn a_condition_has_a_number_only_with_its_unit() {
        let feed = Address::repeat_byte(0x33);
        let mut condition = Condition {
            chain_id: 1,
            target: feed,
            data: latestRoundDataCall::SELECTOR.into(),
            position: 1,
            reading: ditto_workflow::registry::triggers::Reading::Signed,
            comparison: Comparison::LessThan,
            operands: vec![U256::from(250_000_000_000_u64).to_be_bytes::<32>().into()],
        };
        let mut decoder = Decoder::standard();
        decoder.units.asked.insert((1, feed), Some(Unit { decimals: 8, symbol: None }));
        let prices = [(feed, "ETH/USD".to_owned())].into();
        assert_eq!(plain_condition(&condition, &decoder, &prices), "the price of ETH/USD is below 2,500");
        condition.position = 3;
        assert_eq!(
            plain_condition(&condition, &decoder, &prices),
            "a reading of 0x3333…3333 is below the chosen value"
        );
    }

    #[test]
    fn schedules_have_no_fields() {
        for (fields, zone, words) in [
            ("0 9 L * *", "Europe/Berlin", "on the last day of each month, 09:00 Berlin"),
            ("30 8,17 * * MON-FRI", "America/New_York", "every weekday, 08:30 and 17:30 New York"),
            ("0 0 * * 0,6", "UTC", "every Saturday and Sunday, 00:00 UTC"),
            ("0 12 1,22,L jan,12 *", "UTC", "on the 1st, 22nd and last day of January and December, 12:00 UTC"),
            ("0 9 1-7 * MON", "UTC", "on up to 7 days of each month and every Monday, 09:00 UTC"),
            ("* 9 * * MON", "UTC", "every Monday, every minute from 09:00 to 09:59 UTC"),
            ("*/5 * * * *", "UTC", "every 5 minutes"),
            ("7 */2 * * *", "UTC", "every 2 hours"),
            ("*/7 3 * 2 *", "UTC", "every day in February, every 7 minutes from 03:00 to 03:56 UTC"),
            ("0,5,20 1,2 * * *", "UTC", "every day, 6 times from 01:00 to 02:20 UTC"),
            ("0 6 13 * *", "Etc/GMT+3", "on the 13th day of each month, 06:00 Etc/GMT+3"),
        ] {
            assert_eq!(schedule(fields, zone), words);
        }
    }

    #[test]
    fn payments_are_summed_by_token() {
        let token = Address::repeat_byte(1);
        let to = Address::repeat_byte(0x33);
        let data = transferCall { to, amount: U256::from(1_900_250_000) }.abi_encode();
        let call = Call { to: token.into(), value: [0; 32], data };
        let mut units = Units::on(1);
        units.asked.insert((1, token), Some(Unit::new(6, "USDC")));
        let words = |calls: &[Call]| Payments::from_calls(calls).map(|payments| payments.in_words(&units));
        assert_eq!(words(&[call.clone(), call.clone()]).as_deref(), Some("3,800.5 USDC to 0x3333…3333"));
        let ether = Call { to: [2; 20], value: U256::from(10).pow(U256::from(18)).to_be_bytes(), data: Vec::new() };
        assert_eq!(words(&[call.clone(), ether]).as_deref(), Some("1 ether and 1,900.25 USDC to 2 recipients"));
        assert_eq!(words(&[Call { data: vec![1; 4], ..call.clone() }, call]), None);
    }
}
