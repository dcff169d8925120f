import type Dockerode from "dockerode";
import { z } from "zod";
import { type ContainerChange, RuntimeUnavailableError } from "#agent/ports/runtime.ts";

const eventSchema = z.object({
  Action: z.string(),
  Actor: z.object({ ID: z.string(), Attributes: z.record(z.string(), z.string()) }),
});

/** Reports changes of the containers that match `filters` until the signal aborts. Throws when the engine ends the stream. */
export async function followEvents(
  docker: Dockerode,
  filters: Readonly<Record<string, readonly string[]>>,
  onOpen: () => void,
  onChange: (change: ContainerChange, action: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const options = { filters: JSON.stringify({ type: ["container"], ...filters }), abortSignal: signal };
  const stream = await docker.getEvents(options);
  onOpen();
  try {
    let rest = "";
    for await (const chunk of stream) {
      const lines = (rest + chunk.toString()).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        const event = eventSchema.safeParse(line.trim() === "" ? undefined : JSON.parse(line));
        // An event of an unknown form must not end the stream for all containers.
        if (!event.success) continue;
        const { Action: action, Actor: actor } = event.data;
        onChange({ id: actor.ID, labels: actor.Attributes, hasStarted: action === "start" }, action);
      }
    }
  } catch (thrown) {
    if (signal.aborted) return;
    throw new RuntimeUnavailableError("the container engine ended its event stream", { cause: thrown });
  }
  if (!signal.aborted) throw new RuntimeUnavailableError("the container engine ended its event stream");
}
