//! Commands on timers and buffered messages.
//!
//! | command | what it does |
//! |---|---|
//! | `update-timer EVENT [in=PT1H] [ago=PT1H]` | changes the due date of the last timer of an event |
//! | `fire-timer EVENT` | fires that timer now |
//! | `delete-message NAME` | deletes a buffered message |

use skep_protocol::*;

use super::commands::{Arguments, send};
use super::print::Kind;
use super::world::World;

pub(super) fn run(world: &mut World, arguments: &Arguments<'_>) -> bool {
    let command = match arguments.words[0].text.as_str() {
        "update-timer" => on_timer(world, arguments, TimerIntent::Update),
        "fire-timer" => on_timer(world, arguments, TimerIntent::Fire),
        "delete-message" => {
            let key = world.names.key(Kind::Message, arguments.subject());
            Command::new(key, Payload::Message(MessageIntent::Delete, MessageRecord::default()))
        }
        _ => return false,
    };
    send(world, arguments, command);
    true
}

fn on_timer(world: &World, arguments: &Arguments<'_>, intent: TimerIntent) -> Command {
    let created = world.logs().flatten().filter_map(|record| match &record.payload {
        Payload::Timer(TimerIntent::Created, it) if it.target_element_id == arguments.subject() => {
            Some((record.key, it.element_instance_key))
        }
        _ => None,
    });
    let (key, element_instance_key) = created.max().expect("the event has had a timer");
    let due_date_ms = world.now_ms + arguments.duration("in", 0) - arguments.duration("ago", 0);
    let record = TimerRecord { element_instance_key, due_date_ms, ..TimerRecord::default() };
    Command::new(key, Payload::Timer(intent, record))
}
