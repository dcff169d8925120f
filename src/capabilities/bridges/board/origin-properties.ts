/** The user properties that tell where and when a message arrived, and through which bridges it has gone. */
import { fnv1a } from "#lib/fnv.ts";
import type { Arrival } from "./arrival-clock.ts";
import type { MessageProperties } from "./forwarder.ts";

type UserProperties = NonNullable<MessageProperties["userProperties"]>;

const viaProperty = "bramble-via";
const clockProperty = "bramble-clock";

export class OriginProperties {
  readonly #board: string;
  /** A short name for this bridge on this board. */
  readonly #mark: string;

  constructor(board: string, bridge: string) {
    this.#board = board;
    this.#mark = fnv1a(`${board}/${bridge}`).toString(36);
  }

  hasPassedHere(properties: MessageProperties | undefined): boolean {
    return listMarks(properties?.userProperties).includes(this.#mark);
  }

  /** A message that comes from another bridge keeps its first origin. */
  addOrigin(own: UserProperties | undefined, number: number, arrival: Arrival): UserProperties {
    const marks = listMarks(own);
    if (marks.length > 0) return { ...own, [viaProperty]: [...marks, this.#mark] };
    const properties: Record<string, string | string[]> = own === undefined ? {} : { ...own };
    properties["bramble-board"] = this.#board;
    properties["bramble-number"] = String(number);
    properties["bramble-arrival"] = new Date(arrival.timeMs).toISOString();
    if (arrival.run !== 0) properties[clockProperty] = "unverified";
    else if (own !== undefined) delete properties[clockProperty];
    properties[viaProperty] = this.#mark;
    return properties;
  }
}

/** Commands lose their marks. Otherwise an answer that copies a command's properties could be taken for a loop. */
export function removeMarks(properties: MessageProperties): MessageProperties {
  const { userProperties, ...rest } = properties;
  const { [viaProperty]: _, ...others } = userProperties ?? {};
  return Object.keys(others).length === 0 ? rest : { ...rest, userProperties: others };
}

function listMarks(properties: UserProperties | undefined): readonly string[] {
  const marks = properties?.[viaProperty] ?? [];
  return typeof marks === "string" ? [marks] : marks;
}
