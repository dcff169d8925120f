/** Has the engine start a new container, or an ended one again. */
import { messageOf } from "#lib/errors.ts";
import { type Runtime, type RuntimeContainerSpec, RuntimeUnavailableError } from "../ports/runtime.ts";
import { StepError } from "./step-error.ts";

/** After so many failed steps in a row, a new container is tried in the place of one that does not start again. */
const failuresMin = 2;

/** Throws `StepError`. */
export async function createAndStart(spec: RuntimeContainerSpec, runtime: Runtime): Promise<string> {
  const id = await withFailureReason("CreateContainerError", () => runtime.create(spec));
  try {
    await withFailureReason("RunContainerError", () => runtime.start(id));
    return id;
  } catch (thrown) {
    // An exited container is kept: its program could not be started, and the restart policy now applies.
    const left = await runtime.inspect(id).catch(() => undefined);
    if (left?.state !== "exited") await runtime.remove(id).catch(() => {});
    throw thrown;
  }
}

/**
 * Starts the container that `spec` continues. It is given up only if a new one starts where it does not: a cause that stops
 * both, such as a missing device, may pass. `startNew` gets the engine's refusal. Throws `StepError`.
 */
export async function startAgainOrNew(
  spec: RuntimeContainerSpec,
  failures: number,
  startNew: (refusal: string) => Promise<string>,
  runtime: Runtime,
): Promise<string> {
  try {
    return await withFailureReason("RunContainerError", async () => {
      const id = await runtime.create(spec);
      await runtime.start(id);
      return id;
    });
  } catch (thrown) {
    if (thrown instanceof RuntimeUnavailableError || failures < failuresMin) throw thrown;
    return startNew(messageOf(thrown)).catch(() => Promise.reject(thrown));
  }
}

export async function withFailureReason<T>(reason: string, action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (thrown instanceof RuntimeUnavailableError) throw thrown;
    throw new StepError(reason, messageOf(thrown), { cause: thrown });
  }
}
