#!/usr/bin/env python3
"""Records a small library with the real rustdoc, changes its source, and compares the result with the record."""

import tempfile
import unittest
from pathlib import Path

import released_members
import released_types
from rustdoc_json import Workspace, rustdoc

PROMISES = """
### Types that grow
`ditto_x::Manifest`, `ditto_x::Edition`
### Internal types
`ditto_x::Stage`
"""
SOURCE = """
pub type Slot = u64;
pub type Outcome<T, E = Fault> = Result<T, E>;
pub type Handler = Box<dyn Fn(u8) -> bool + Send>;
pub const LIMIT: usize = 1;
pub static NAMES: &[&str] = &[];

pub enum Edition { One, Two }
impl Edition {
    pub const ALL: [Self; 2] = [Self::One, Self::Two];
    pub fn from_slot(slot: Slot) -> Option<Self> { todo!() }
    pub const fn number(&self) -> u8 { 1 }
}

pub struct Manifest { pub name: String, pub interval: Option<u32> }
pub struct Point { pub x: i8 }
pub struct Client { pub url: String, secret: u8 }
pub struct Stage { pub queue: i16 }
pub enum Fault { Late(Slot), Wrong { index: u16 } }

pub mod node { pub struct Config; }
pub mod author { pub struct Config; }
pub fn start(config: &node::Config, pair: (u8, i64)) -> Outcome<()> { todo!() }
pub async fn send<M: Clone + Send>(message: M, to: impl Iterator<Item = u8>) {}

pub struct Queue<T> { pub items: Vec<T> }
impl<T: Ord> Queue<T> { pub fn push(&mut self, item: T) {} }
pub trait Clock { type Time: Copy; fn now(&self) -> Self::Time; }
"""


def documented(source):
    with tempfile.TemporaryDirectory() as directory:
        file = Path(directory, "lib.rs")
        file.write_text(source)
        return Workspace({"ditto_x": rustdoc("--crate-name=ditto_x", "--edition=2024", str(file))})


class RecordTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        released = documented(SOURCE)
        cls.members = released_members.record(released, PROMISES)
        cls.types = released_types.record(released, PROMISES)

    def problems(self, changes):
        source = SOURCE
        for old, new in changes.items():
            self.assertIn(old, source)
            source = source.replace(old, new)
        changed = documented(source)
        return [*released_members.problems(changed, self.members), *released_types.problems(changed, self.types)]

    def assert_refused(self, changes, expected):
        with self.subTest(changes):
            self.assertIn(expected, "\n".join(self.problems(changes)))

    def test_unchanged_source_passes(self):
        self.assertEqual(self.problems({}), [])

    def test_a_longer_array_is_refused(self):
        self.assertEqual(
            self.problems({"[Self; 2]": "[Self; 3]", "Self::Two]": "Self::Two, Self::Two]"}),
            ["released item ditto_x::Edition::ALL changed its type\n  was: const [Self; 2]\n  is:  const [Self; 3]"],
        )

    def test_another_type_of_a_field_or_payload_is_refused(self):
        self.assert_refused({"Option<u32>": "Option<u64>"}, "Manifest.interval changed")
        self.assert_refused({"url: String": "url: Box<str>"}, "Client.url changed")
        self.assert_refused({"Late(Slot)": "Late(u32)"}, "Fault::Late.0 changed")
        self.assert_refused({"index: u16": "index: u32"}, "Fault::Wrong.index changed")

    def test_another_type_of_a_constant_static_or_alias_is_refused(self):
        self.assert_refused({"LIMIT: usize": "LIMIT: u64"}, "LIMIT changed")
        self.assert_refused({"&[&str]": "&[String]"}, "NAMES changed")
        self.assert_refused({" -> bool + Send": " -> bool"}, "Handler changed")
        self.assert_refused({"Slot = u64": "Slot = u32"}, "Edition::from_slot changed")

    def test_another_signature_is_refused(self):
        self.assert_refused({"slot: Slot": "slot: Slot, now: bool"}, "Edition::from_slot changed")
        self.assert_refused({"Option<Self>": "Self"}, "Edition::from_slot changed")
        self.assert_refused({"number(&self)": "number(&mut self)"}, "Edition::number changed")
        self.assert_refused({"pub const fn": "pub fn"}, "Edition::number changed")
        self.assert_refused({"&node::Config": "&author::Config"}, "start changed")
        self.assert_refused({"&node::Config": "&'static node::Config"}, "start changed")
        self.assert_refused({"(u8, i64)": "(i64, u8)"}, "start changed")
        self.assert_refused({"Outcome<()>": "Outcome<(), String>"}, "start changed")
        self.assert_refused({"pub async fn": "pub fn"}, "send changed")
        self.assert_refused({"Clone + Send": "Clone + Send + Sync"}, "send changed")
        self.assert_refused({"Item = u8": "Item = u16"}, "send changed")
        self.assert_refused({"T: Ord": "T: Ord + Copy"}, "Queue::push changed")
        self.assert_refused({"-> Self::Time": "-> u64"}, "Clock::now changed")
        self.assert_refused({"Time: Copy": "Time: Clone"}, "Clock::Time changed")

    def test_a_generic_method_cannot_disappear(self):
        self.assert_refused({"pub fn push": "fn push"}, "Queue::push is gone")

    def test_a_growing_type_may_gain_only_public_members(self):
        self.assertEqual(self.problems({"pub name": "pub count: u8, pub name", "{ One,": "{ Zero, One,"}), [])
        self.assert_refused({"pub name": "count: u8, pub name"}, "Manifest gained a private field")
        self.assert_refused({"pub struct Manifest": "#[non_exhaustive] pub struct Manifest"}, "Manifest gained a private field")
        self.assert_refused({"pub name: String,": ""}, "Manifest lost `name`")

    def test_other_types_keep_their_members(self):
        self.assert_refused({"pub x: i8": "pub x: i8, pub y: i8"}, "Point gained `y`")
        self.assert_refused({"pub x: i8": "pub x: i8, y: i8"}, "Point gained a private field")
        self.assert_refused({"{ Late": "{ Early, Late"}, "Fault gained `Early`")

    def test_private_and_internal_fields_may_change(self):
        self.assertEqual(self.problems({"secret: u8": "secret: u16, more: u8, pub port: u16", "pub queue: i16": "size: u8"}), [])

    def test_a_type_may_move_and_get_another_name(self):
        changes = {
            "pub mod node { pub struct Config; }": "pub struct Settings; pub mod node { pub type Config = crate::Settings; }",
            "&node::Config": "&Settings",
            "pub enum Fault { Late(Slot), Wrong { index: u16 } }": """
                mod errors { pub enum Failure { Late(u64), Wrong { index: u16 } } }
                pub use errors::Failure as Fault;""",
        }
        self.assertEqual(self.problems(changes), [])

    def test_the_spelling_of_a_signature_may_change(self):
        changes = {
            "pub fn from_slot(slot: Slot) -> Option<Self>": "pub const fn from_slot(at: u64) -> core::option::Option<Edition>",
            "start(config: &node::Config": "start<'a>(settings: &'a node::Config",
            "Outcome<()>": "Result<(), Fault>",
            "<M: Clone + Send>(message: M": "<Message: Send>(content: Message",
            "Item = u8>)": "Item = u8>) where Message: Clone",
            "impl<T: Ord> Queue<T> { pub fn push(&mut self, item: T)": "impl<E: Ord> Queue<E> { pub fn push(&mut self, new: E)",
        }
        self.assertEqual(self.problems(changes), [])


if __name__ == "__main__":
    unittest.main()
