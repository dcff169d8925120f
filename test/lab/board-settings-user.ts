/** An administrator who changes the settings of a lab's boards. Only `/etc` and `/run` are a board's own. */
import { expect } from "vitest";
import { boardSettingsResource } from "#capabilities/board-settings/contract/board-settings.ts";
import { type BoardState, listBoardsIn } from "#capabilities/board-settings/contract/board-settings-status.ts";
import type { Lab } from "./lab.ts";
import { addLabUser } from "./lab-user.ts";
import { eventually } from "./wait-until.ts";

/** All objects use the RolloutPolicy `settings-NAME`. */
export async function settingsOf(lab: Lab, name: string) {
  const policy = `settings-${name}`;
  const user = await addLabUser(lab, policy);
  const applyObject = (kind: string, metadata: object, spec: object) =>
    lab.kubectl(
      ["apply", "--validate=false", "-f", "-"],
      JSON.stringify({ apiVersion: "bramble.io/v1", kind, metadata, spec }),
    );
  const read = (object: string) => user.client.get(boardSettingsResource, { name: object });
  return {
    user,
    read,
    usePolicy: (spec: object) => applyObject("RolloutPolicy", { name: policy }, spec),
    apply: (object: string, spec: object) =>
      applyObject("BoardSettings", { name: object, annotations: { "bramble.io/rollout-policy": policy } }, spec),
    /** Waits until exactly these boards are in these states, and returns the status. */
    waitForBoards: (object: string, wanted: Partial<Record<BoardState, readonly string[]>>, timeoutMs?: number) =>
      eventually(async () => {
        const { metadata, status } = await read(object);
        const states = (status.boards ?? []).map(({ state }) => [state, listBoardsIn(status, state).sort()]);
        expect(Object.fromEntries(states), JSON.stringify(status)).toEqual(wanted);
        expect(status.observedGeneration).toBe(metadata.generation);
        return status;
      }, timeoutMs),
  };
}

/** Adds a user. Returns a function that reads each board's `authorized_keys`. */
export async function addBoardUser(lab: Lab, boards: readonly string[], user: string, keys: string) {
  const home = `/home/${user}`;
  const script = `mkdir -p ${home}/.ssh && cat >${home}/.ssh/authorized_keys && echo ${user}:x:4711:4711::${home}:/bin/sh >>/etc/passwd`;
  for (const board of boards) await lab.on(board)(["sh", "-c", script], keys);
  return () => Promise.all(boards.map((board) => lab.on(board)(["cat", `${home}/.ssh/authorized_keys`])));
}
