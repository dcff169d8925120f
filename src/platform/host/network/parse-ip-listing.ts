import { z } from "zod";

/** A list schema that drops the items which do not match `item`. */
export function lenientArraySchema<Item>(item: z.ZodType<Item>) {
  return z.array(z.unknown()).transform((items) => items.flatMap((each) => item.safeParse(each).data ?? []));
}

/** Parses the output of `ip -json`, and skips items in an unknown format. Throws if the output is not a list. */
export function parseIpListing<Item>(text: string, item: z.ZodType<Item>): readonly Item[] {
  try {
    return lenientArraySchema(item).parse(JSON.parse(text.trim() || "[]"));
  } catch (cause) {
    throw new Error("ip -json did not print a list; install the distribution's own ip with: apt-get install iproute2", {
      cause,
    });
  }
}
