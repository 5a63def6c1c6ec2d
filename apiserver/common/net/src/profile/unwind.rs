//! Finds the callers in a copy of a stack, by the tables that panics unwind with. It needs no frame
//! pointers. A frame that it cannot follow ends the stack.

use std::collections::HashMap;

use gimli::{
    BaseAddresses, CfaRule, EhFrame, EhFrameHdr, NativeEndian, Register, RegisterRule,
    UnwindContext, UnwindSection as _,
};

use super::objects::Object;
use crate::limits::{PROFILE_FRAMES, PROFILE_RULES};

/// DWARF's numbers of the stack pointer, the frame pointer and the return address.
const REGISTERS: [Register; 3] = if cfg!(target_arch = "aarch64") {
    [Register(31), Register(29), Register(30)]
} else {
    [Register(7), Register(6), Register(16)]
};

/// The bits of a return address without ARM's authentication code.
const ADDRESS_MASK: u64 = (1 << 48) - 1;

#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Registers {
    pub(super) instruction: u64,
    pub(super) stack_pointer: u64,
    pub(super) frame_pointer: u64,
    /// The return address, where a register holds it.
    pub(super) link: Option<u64>,
}

/// A copy of the memory at `start`.
#[derive(Clone, Copy)]
pub(super) struct Memory<'a> {
    pub(super) start: u64,
    pub(super) bytes: &'a [u8],
}

impl Memory<'_> {
    fn word(self, address: u64) -> Option<u64> {
        let offset = usize::try_from(address.checked_sub(self.start)?).ok()?;
        Some(u64::from_ne_bytes(*self.bytes.get(offset..)?.first_chunk()?))
    }
}

/// How to get from one instruction to its caller.
#[derive(Clone, Copy)]
struct Rule {
    /// The caller's stack pointer is the frame pointer, or else the stack pointer, plus `offset`.
    uses_frame_pointer: bool,
    offset: i64,
    /// Where these are saved, from the caller's stack pointer. Otherwise they are in their registers.
    frame_pointer_at: Option<i64>,
    return_address_at: Option<i64>,
}

impl Rule {
    fn find(object: &Object, address: u64) -> Option<Rule> {
        let [stack_pointer, frame_pointer, return_address] = REGISTERS;
        let address_of = |bytes: &[u8]| bytes.as_ptr().addr() as u64;
        let bases = BaseAddresses::default().set_eh_frame_hdr(address_of(object.unwind_index));
        let index = EhFrameHdr::new(object.unwind_index, NativeEndian).parse(&bases, 8).ok()?;
        let frames_at = index.eh_frame_ptr().direct().ok()?;
        let offset = frames_at.checked_sub(address_of(object.unwind_segment))?;
        let mut frames = EhFrame::new(object.unwind_segment.get(offset as usize..)?, NativeEndian);
        if cfg!(target_arch = "aarch64") {
            frames.set_vendor(gimli::Vendor::AArch64);
        }
        let bases = bases.set_eh_frame(frames_at);
        let mut context = UnwindContext::new();
        let table = index.table()?;
        let cie = EhFrame::cie_from_offset;
        let row =
            table.unwind_info_for_address(&frames, &bases, &mut context, address, cie).ok()?;
        let CfaRule::RegisterAndOffset { register, offset } = *row.cfa() else { return None };
        let saved_at = |register| match row.register(register) {
            Some(RegisterRule::Offset(offset)) => Some(offset),
            _ => None,
        };
        [stack_pointer, frame_pointer].contains(&register).then(|| Rule {
            uses_frame_pointer: register == frame_pointer,
            offset,
            frame_pointer_at: saved_at(frame_pointer),
            return_address_at: saved_at(return_address),
        })
    }

    /// The caller's registers. Its instruction is inside the call, not behind it.
    fn apply(self, callee: Registers, memory: Memory<'_>) -> Option<Registers> {
        let base =
            if self.uses_frame_pointer { callee.frame_pointer } else { callee.stack_pointer };
        let stack_pointer = base.checked_add_signed(self.offset)?;
        let saved = |offset| memory.word(stack_pointer.checked_add_signed(offset)?);
        let return_address = self.return_address_at.map_or(callee.link, saved)?;
        Some(Registers {
            instruction: (return_address & ADDRESS_MASK).checked_sub(1)?,
            stack_pointer,
            frame_pointer: self.frame_pointer_at.map_or(Some(callee.frame_pointer), saved)?,
            link: None,
        })
    }
}

pub(super) struct Unwinder<'a> {
    objects: &'a [Object],
    rules: HashMap<u64, Option<Rule>>,
}

impl Unwinder<'_> {
    pub(super) fn new(objects: &[Object]) -> Unwinder<'_> {
        Unwinder { objects, rules: HashMap::new() }
    }

    /// The address of each frame, innermost first.
    pub(super) fn stack(&mut self, mut registers: Registers, memory: Memory<'_>) -> Vec<u64> {
        if self.rules.len() >= PROFILE_RULES {
            self.rules.clear();
        }
        let objects = self.objects;
        let object_at = |address| objects.iter().find(|object| object.code.contains(&address));
        let mut stack = vec![registers.instruction];
        while stack.len() < PROFILE_FRAMES {
            let address = registers.instruction;
            let find = || Rule::find(object_at(address)?, address);
            let rule = *self.rules.entry(address).or_insert_with(find);
            match rule.and_then(|rule| rule.apply(registers, memory)) {
                // Whatever else the stack held there must not enter the profile.
                Some(caller) if object_at(caller.instruction).is_some() => registers = caller,
                _ => break,
            }
            stack.push(registers.instruction);
        }
        stack
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::profile::objects;

    #[test]
    fn any_stack_content_yields_a_bounded_stack_of_code_addresses() {
        let objects = objects::loaded();
        let mut unwinder = Unwinder::new(&objects);
        let code = objects[0].code.clone();
        let mut deepest = 0;
        for instruction in code.clone().step_by((code.end - code.start) as usize / 200) {
            for word in [0, u64::MAX, 4096, instruction + 1] {
                let bytes = word.to_ne_bytes().repeat(4096);
                let registers =
                    Registers { instruction, stack_pointer: 4096, frame_pointer: word, link: None };
                let stack = unwinder.stack(registers, Memory { start: 4096, bytes: &bytes });
                assert!(stack.iter().all(|address| code.contains(address)));
                deepest = deepest.max(stack.len());
            }
        }
        assert_eq!(deepest, PROFILE_FRAMES);
    }
}
