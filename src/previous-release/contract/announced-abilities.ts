/** Fields that nothing here reads. Without them, release 0.9.0 takes the sender for a program that lacks the ability. */

/** For a board's `hello`. Otherwise a voter of 0.9.0 sends a large slice in one message. */
export const abilitiesForSlice = { takesParts: true } as const;

/** For the state of a board's fleet part. Otherwise a voter of 0.9.0 sends it every entry, and each change whole. */
export const abilitiesForFleetPart = { takesPatches: true } as const;
