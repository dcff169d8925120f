/** Writes the fleet into a card's `bramble.yaml`, and keeps the user's other settings and comments. */
import { isMap, isScalar, parseDocument } from "yaml";
import { findUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { bootFileName, isRefusedOnCard, readBootFile } from "#cli/boot-file.ts";
import { UsageError } from "#lib/errors.ts";
import type { LaptopRequest } from "#protocol/first-sign-in.ts";
import { type Card, hasOwnImage, readCardText } from "./plan-card.ts";

export type Membership =
  | { readonly fleet: { readonly address: string; readonly token: string; readonly voter: boolean } }
  | { readonly newFleet: { readonly name: string; readonly laptop?: LaptopRequest } };

export interface BoardSettings {
  readonly name?: string;
  readonly label?: Readonly<Record<string, string>>;
}

/** Returns the new text of the card's `bramble.yaml`. Throws `UsageError` if the board would refuse it. */
export function editBootFile(card: Card, membership: Membership, { name, label = {} }: BoardSettings): string {
  const refuse = (mistakes: string) =>
    new UsageError(`${bootFileName} in ${card.path} has mistakes (${mistakes}): correct the file, or delete it`);
  // The failsafe schema treats every value as text, so that values such as 007 are written back unchanged.
  const document = parseDocument(readCardText(card, bootFileName), { schema: "failsafe" });
  const line = document.errors[0]?.linePos?.[0].line;
  if (line !== undefined) throw refuse(`line ${line} is not valid YAML`);
  if (isScalar(document.contents) && document.contents.value === "") document.contents = null;
  if (document.contents !== null && !isMap(document.contents)) throw refuse("it must hold one `key: value` a line");
  // Writing the file again would turn the rest of such a value into a proper comment.
  const unquoted = parseYaml(readCardText(card, bootFileName))
    .flatMap((each) => findUnquotedValues(each))
    .find(isRefusedOnCard);
  if (unquoted !== undefined) throw refuse(`line ${unquoted.line}: ${unquoted.message}`);
  const set = (path: readonly string[], value: unknown) => document.setIn(path, document.createNode(value));

  if ("fleet" in membership) set(["fleet"], { ...membership.fleet, voter: `${membership.fleet.voter}` });
  else set(["newFleet"], membership.newFleet);
  document.delete("fleet" in membership ? "newFleet" : "fleet");
  if (name !== undefined) set(["hostName"], name);
  for (const [key, value] of Object.entries(label)) {
    if (!isMap(document.get("labels"))) set(["labels"], {});
    set(["labels", key], value);
  }

  const text = document.toString({ lineWidth: 0 });
  const read = readBootFile(Buffer.from(text), { keepSystem: !hasOwnImage(card) });
  if (read.kind === "mistaken") throw refuse(read.mistakes.map(({ message }) => message).join("; "));
  return text;
}
