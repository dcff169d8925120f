/** Boards and leaders of 0.9.0 have no condition for a passed turn. It begins the message of `bramble.io/MayStop`. */

export function addTurnToMessage(message: string, turn: number | undefined): string {
  return turn === undefined ? message : `passed turn ${turn}: ${message}`;
}

export function takeTurnFromMessage(text: string): { readonly message: string; readonly turn: string | undefined } {
  const [, turn, message = ""] = /^(?:passed turn (\d+): )?(.*)$/s.exec(text) ?? [];
  return { message, turn };
}
