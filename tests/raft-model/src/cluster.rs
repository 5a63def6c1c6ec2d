//! The model: members, the messages between them, and a scenario's events, in every order.

use std::sync::{Mutex, MutexGuard};

use stateright::{Model, Property};

use crate::member::Input;
use crate::safety::{History, Violation};
use crate::scenarios::{Scenario, Setup};
use crate::table::{InputId, StateId, Table};

pub const SAFE: &str = "safe";
pub const FOLLOWER_COMMITS: &str = "a follower commits first";
pub const READ_ENDS: &str = "the read ends";

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct State {
    members: Vec<StateId>,
    /// The messages in transit and the events that have not happened, sorted. Any of them may be
    /// next or never happen, so messages are delayed, reordered and lost.
    inputs: Vec<InputId>,
    history: History,
    pub violation: Option<Violation>,
}

pub struct Cluster {
    table: Mutex<Table>,
    first: State,
    /// The flush of each member.
    flushes: Vec<InputId>,
    /// Pairs of members between which no message passes.
    cut: &'static [(u64, u64)],
}

impl Cluster {
    pub fn new(scenario: &Scenario) -> Cluster {
        let mut table = Table::new((1..=scenario.voters).collect());
        let members = (1..=scenario.members).map(|id| table.first_state(id)).collect();
        let flushes = (1..=scenario.members).map(|id| table.input_id(id, Input::Flush)).collect();
        let mut state = State { members, ..State::default() };
        let mut cluster =
            Cluster { table: Mutex::new(table), first: State::default(), flushes, cut: &[] };
        for step in scenario.setup {
            match step {
                Setup::Cut(pairs) => cluster.cut = pairs,
                Setup::Settle => state = cluster.settle(state),
                Setup::At(id, input) => {
                    let input = cluster.table().input_id(*id, input.clone());
                    state = cluster.next_state(&state, input).expect("the setup is possible");
                }
            }
        }
        let events = scenario.events.iter().cloned();
        state.inputs.extend(events.map(|(id, input)| cluster.table().input_id(id, input)));
        state.inputs.sort_unstable();
        state.history.follower_committed_first = false;
        Cluster { first: state, ..cluster }
    }

    pub fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().expect("a panic ends the check")
    }

    fn settle(&self, mut state: State) -> State {
        loop {
            let mut inputs = Vec::new();
            self.actions(&state, &mut inputs);
            let Some(&input) = inputs.first() else { return state };
            state = self.apply(&state, input).0;
        }
    }

    fn is_delivered(&self, from: u64, to: u64) -> bool {
        to as usize <= self.flushes.len() && !self.cut.contains(&(from.min(to), from.max(to)))
    }

    /// The next state, and whether the input had any effect.
    fn apply(&self, before: &State, input: InputId) -> (State, bool) {
        let mut table = self.table();
        let mut state = before.clone();
        let id = table.input(input).0;
        let own = &mut state.members[id as usize - 1];
        let step = table.step(*own, input);
        let has_effect =
            std::mem::replace(own, step.state) != step.state || !step.messages.is_empty();
        if let Ok(position) = state.inputs.binary_search(&input) {
            state.inputs.remove(position);
        }
        for &message in
            step.messages.iter().filter(|&&one| self.is_delivered(id, table.input(one).0))
        {
            // Equal messages in transit count as one, which keeps the number of states finite.
            if let Err(position) = state.inputs.binary_search(&message) {
                state.inputs.insert(position, message);
            }
        }
        if matches!(table.input(input).1, Input::Read) {
            state.history.begin_read();
        }
        let view_of = |id: u64| Some(table.view(*state.members.get(id as usize - 1)?));
        let member = table.view(step.state);
        let checked = state.history.check(member, &table.voters, view_of);
        let read = step.read_index.map_or(Ok(()), |index| state.history.end_read(member, index));
        state.violation = state.violation.or(checked.and(read).err());
        (state, has_effect && !step.is_refused)
    }
}

impl Model for Cluster {
    type State = State;
    type Action = InputId;

    fn init_states(&self) -> Vec<State> {
        vec![self.first.clone()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<InputId>) {
        if state.violation.is_some() {
            return;
        }
        let table = self.table();
        let members = state.members.iter().zip(&self.flushes);
        actions.extend(
            members.filter(|(own, _)| table.view(**own).has_pending_write).map(|one| one.1),
        );
        actions.extend(&state.inputs);
    }

    fn next_state(&self, state: &State, input: InputId) -> Option<State> {
        // A message without an effect may as well stay in transit.
        let (next, has_effect) = self.apply(state, input);
        has_effect.then_some(next)
    }

    fn properties(&self) -> Vec<Property<Cluster>> {
        vec![
            Property::always(SAFE, |_, state: &State| state.violation.is_none()),
            Property::sometimes(FOLLOWER_COMMITS, |_, state: &State| {
                state.history.follower_committed_first
            }),
            Property::sometimes(READ_ENDS, |_, state: &State| state.history.has_read),
        ]
    }
}
