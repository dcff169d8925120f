import { z } from "zod";

/** A list without the items that `item` does not describe. */
export function knownItems<Item>(item: z.ZodType<Item>) {
  return z.array(z.unknown()).transform((items) => items.flatMap((each) => item.safeParse(each).data ?? []));
}

/** Parses the output of `ip -json`, and passes over items of an unknown form. Throws if it is no list. */
export function parseIpListing<Item>(text: string, item: z.ZodType<Item>): readonly Item[] {
  try {
    return knownItems(item).parse(JSON.parse(text.trim() || "[]"));
  } catch (cause) {
    throw new Error("ip -json has printed no list; install the distribution's own ip with: apt-get install iproute2", {
      cause,
    });
  }
}
