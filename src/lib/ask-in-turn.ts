/** Asks several servers in turn, without waiting long for one that is silent. */
import type { Clock } from "./clock.ts";

/**
 * Returns the first answer, or undefined if every `ask` has returned none. The next server is asked when the previous
 * one has no answer, or after `askNextAfterMs`. If `ask` rejects, so does this. `signal` aborts at the end.
 */
export async function askInTurn<Server, Answer>(
  servers: AsyncIterable<Server> | Iterable<Server>,
  ask: (server: Server, signal: AbortSignal) => Promise<Answer | undefined>,
  { clock, askNextAfterMs }: { readonly clock: Clock; readonly askNextAfterMs: number },
): Promise<Answer | undefined> {
  const done = new AbortController();
  const first = Promise.withResolvers<Answer>();
  const attempts: Promise<undefined>[] = [];
  try {
    for await (const server of servers) {
      const attempt = ask(server, done.signal).then(
        (answer) => void (answer !== undefined && first.resolve(answer)),
        (error: unknown) => void first.reject(error),
      );
      attempts.push(attempt);
      const late = Promise.withResolvers<undefined>();
      const cancel = clock.after(askNextAfterMs, () => late.resolve(undefined));
      const answer = await Promise.race([first.promise, attempt, late.promise]).finally(cancel);
      if (answer !== undefined) return answer;
    }
    return await Promise.race([first.promise, Promise.all(attempts).then(() => undefined)]);
  } finally {
    done.abort(new Error("no further answer is needed"));
  }
}
