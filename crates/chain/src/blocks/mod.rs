//! A chain's blocks: its heads, their times, and their room.

pub(crate) mod bisection;
pub(crate) mod block_space;
pub(crate) mod block_time;
pub(crate) mod crowding;
pub(crate) mod head;

cfg_select! {
    target_family = "wasm" => {}
    _ => {
        pub(crate) mod cadence;
        pub(crate) mod heads;
        pub(crate) mod stall;
        pub(crate) mod subscription;
    }
}
