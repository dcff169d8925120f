import { type Clock, delay } from "#lib/clock.ts";
import { FleetUnreachableError, messageOf } from "#lib/errors.ts";
import { serverCertificateError } from "./server-certificate-error.ts";

/** The total time to wait for an answer from any voter. */
const answerMsMax = 10_000;
/** If the first voter does not answer within this time, the others are tried too. */
const timeoutMs = 2_000;

/**
 * Returns the first of `servers`, or another one if the first does not answer. `ask` resolves on any response. Throws
 * `FleetUnreachableError` if none answers; it names all servers, or the one whose certificate was refused.
 */
export async function findRespondingVoter(
  servers: readonly [string, ...string[]],
  ask: (server: string, signal: AbortSignal) => Promise<unknown>,
  clock: Clock,
): Promise<string> {
  const [usual, ...others] = servers;
  const done = new AbortController();
  const cancel = clock.after(answerMsMax, () => done.abort(new Error(`no answer within ${answerMsMax / 1_000} s`)));
  const tried = async (server: string) => {
    done.signal.throwIfAborted();
    await ask(server, done.signal);
    return server;
  };
  const asked = tried(usual);
  const silence = Promise.race([asked.catch(() => {}), delay(clock, timeoutMs, done.signal)]);
  try {
    return await Promise.any([asked, ...others.map((server) => silence.then(() => tried(server)))]);
  } catch (cause) {
    const failures: readonly unknown[] = cause instanceof AggregateError ? cause.errors : [cause];
    // Check all voters for an unknown CA: after a rekey, the first one may be the stolen board, which is silent.
    const [refused] = servers.flatMap((server, index) => serverCertificateError(server, failures[index]) ?? []);
    if (refused !== undefined) throw refused;
    const [first] = failures;
    const reason = first instanceof Error && first.cause !== undefined ? first.cause : first;
    throw new FleetUnreachableError(
      `no voter answers at ${servers.join(", ")} (${messageOf(reason)}): check that one runs and is reachable`,
      { cause },
    );
  } finally {
    cancel();
    done.abort(new Error("a voter has answered"));
  }
}
