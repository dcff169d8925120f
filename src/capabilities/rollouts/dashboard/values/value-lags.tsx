/** Says on which boards a value that is set does not run, and what it waits for. */

import type { SendRequest } from "#api/send-request.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { Family } from "../../contract/values/family.ts";
import { versionOfVariants } from "../../contract/values/own-values.ts";
import { describeLags, type Lag } from "../../contract/variables/value-lags.ts";
import { unlessForbidden } from "./read-family.ts";

const everyMs = 10_000;

/** `read` is undefined if there are no values for single boards or groups, because it lists all pods. */
export function useLags(read: ((send: SendRequest) => Promise<readonly Lag[]>) | undefined, key: string) {
  const { value, trouble } = useAnswer(
    async (api) => (read === undefined ? [] : unlessForbidden(read(api.send))),
    `${key} ${read === undefined}`,
    everyMs,
  );
  const lags = value ?? [];
  const lines =
    trouble === undefined ? describeLags(lags) : [`It is unknown which of these values the boards run: ${trouble}`];
  const notices = lines.map((line) => (
    <p key={line} class="notice tone-warning">
      {line}
    </p>
  ));
  return { lags, notices };
}

/** Returns a key that changes with any of the objects. */
export function identifyValues(families: Iterable<Family>): string {
  return Array.from(families, ({ base, variants }) => versionOfVariants(base ? [base, ...variants] : variants)).join();
}
