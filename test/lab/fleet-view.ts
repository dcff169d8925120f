/** What tests ask a lab's fleet, in their own words. */
import { z } from "zod";
import { messageOf } from "#lib/errors.ts";
import type { Lab } from "./lab.ts";
import { otherContainer } from "./used-board.ts";
import { waitUntil } from "./wait-until.ts";

const podListSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), deletionTimestamp: z.string().optional() }),
      spec: z.object({ nodeName: z.string().optional() }),
      status: z
        .object({
          phase: z.string().optional(),
          podIP: z.string().optional(),
          conditions: z.array(z.object({ type: z.string(), status: z.string() })).optional(),
        })
        .optional(),
    }),
  ),
});

export interface PodView {
  readonly name: string;
  readonly board: string;
  readonly address: string;
  readonly ready: boolean;
}

/** Pods with a label that are not being deleted, in order of board. */
export async function podsOf(lab: Lab, app: string): Promise<PodView[]> {
  const { items } = podListSchema.parse(
    JSON.parse(await lab.kubectl(["get", "pods", "-l", app.includes("=") ? app : `app=${app}`, "-o", "json"])),
  );
  return items
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata, spec, status }) => ({
      name: metadata.name,
      board: spec.nodeName ?? "",
      address: status?.podIP ?? "",
      ready: status?.conditions?.some(({ type, status: is }) => type === "Ready" && is === "True") ?? false,
    }))
    .sort((a, b) => (a.board < b.board ? -1 : 1));
}

/** Waits until exactly these boards run a ready pod each, and returns the pods in order of board. */
export async function podsOn(lab: Lab, app: string, boards: readonly string[]): Promise<PodView[]> {
  let pods: PodView[] = [];
  await waitUntil(`a ready pod '${app}' on each of ${boards.join(", ") || "no board"}`, 60_000, async () => {
    pods = await podsOf(lab, app);
    return pods.every(({ ready }) => ready) && pods.map(({ board }) => board).join() === boards.join();
  }).catch((cause: unknown) => {
    throw new Error(`${messageOf(cause)}; last seen: ${JSON.stringify(pods)}`, { cause });
  });
  return pods;
}

/** A board's running containers but for `otherContainer`, sandboxes included, as full ids in order. `--all` adds stopped ones. */
export async function containersOn(lab: Lab, board: string, ...options: readonly "--all"[]): Promise<string[]> {
  const listed = await lab.docker(board, "ps", "--no-trunc", "--format={{.ID}} {{.Names}}", ...options);
  const rows = listed
    .split("\n")
    .filter(Boolean)
    .map((line) => line.split(" "));
  return rows.flatMap(([id = "", name]) => (name === otherContainer.name ? [] : [id])).sort();
}

/** The names of the containers that a board's Docker has started since it booted, but for `otherContainer`. */
export async function startsSinceBoot(lab: Lab, board: string): Promise<string[]> {
  // Docker keeps its events in memory, with the board's dates.
  const until = (await lab.on(board)(["date", "+%s.%N"])).trim();
  const options = ["--since=1", `--until=${until}`, "--filter=event=start", "--format={{.Actor.Attributes.name}}"];
  const names = (await lab.docker(board, "events", ...options)).split("\n");
  return names.filter((name) => name !== "" && name !== otherContainer.name);
}

/** What a web server says to a pod of the sample image on `board`. */
export async function askFromPod(lab: Lab, board: string, address: string): Promise<string> {
  const [container = ""] = (await lab.docker(board, "ps", "--quiet", "--filter", "ancestor=bramble/hello:1")).split(
    "\n",
  );
  const ask = `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | nc -w 3 ${address} 8080`;
  return lab.docker(board, "exec", container, "sh", "-c", ask);
}
