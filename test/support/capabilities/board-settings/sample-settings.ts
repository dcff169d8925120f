/** A BoardSettings, and the statuses that a leader would give it. */
import type {
  BoardGroup,
  BoardSettingsStatus,
  BoardState,
} from "#capabilities/board-settings/contract/board-settings-status.ts";

export const settingsPath = "/apis/bramble.io/v1/boardsettings";
export const sampleKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPsTosAZStw/DMyzZCtHyUs8VcJARly0dlsUT/qaFKJ7 laptop";

export function makeSettings(name: string, spec: object = { timeZone: "Europe/Berlin" }) {
  return { apiVersion: "bramble.io/v1", kind: "BoardSettings", metadata: { name }, spec };
}

export function makeGroup(state: BoardState, names: readonly string[], message?: string): BoardGroup {
  return { state, names: [...names], ...(message !== undefined && { message }) };
}

/** The second stage has failed on the second board. */
export function makeHaltedStatus(boards: readonly string[]): BoardSettingsStatus {
  return {
    phase: "Halted",
    message: "the stage tenth has failed, so no further board gets the change",
    stages: [
      { name: "first", boards: boards.slice(0, 1), hasPassed: true },
      { name: "tenth", boards: boards.slice(1, 3) },
    ],
    boards: [
      makeGroup("GoneBack", boards.slice(1, 2), "the network <b>Shop</b> has refused the password"),
      makeGroup("Unable", boards.slice(3, 4), "it has no NetworkManager"),
      makeGroup("OnTrial", boards.slice(2, 3)),
      makeGroup("Pending", boards.slice(5)),
      makeGroup("Owed", boards.slice(4, 5)),
      makeGroup("Applied", boards.slice(0, 1)),
    ],
  };
}
