/** Boards get an SSH key in stages, beside the owner's own. Two objects that disagree change nothing. */
import { expect } from "vitest";
import { sampleKey } from "#test/support/capabilities/board-settings/sample-settings.ts";
import { addBoardUser, settingsOf } from "../board-settings-user.ts";
import type { Lab } from "../lab.ts";
import { eventually } from "../wait-until.ts";

export async function boardSettingsStory(lab: Lab): Promise<void> {
  const { apply, waitForBoards, usePolicy } = await settingsOf(lab, "story");
  const readKeys = await addBoardUser(lab, ["b2", "b3"], "keeper", "ssh-ed25519 T3duZXI= owner\n");
  await usePolicy({ stages: [{ name: "first", count: 1, waitSeconds: 0 }, { name: "rest" }] });
  await expect(apply("keys", { config: { historyAge: "soon" } })).rejects.toThrow("is not a duration");

  await apply("keys", { sshKeys: [{ user: "keeper", keys: [sampleKey] }] });
  await waitForBoards("keys", { Unable: ["b1"], Applied: ["b2", "b3"] });
  const both = `ssh-ed25519 T3duZXI= owner\n${sampleKey} (added by Bramble)\n`;
  expect(await readKeys()).toEqual([both, both]);

  const nodeSelector = { matchLabels: { "kubernetes.io/hostname": "b3" } };
  await apply("other", { nodeSelector, sshKeys: [{ user: "keeper", keys: [] }] });
  await waitForBoards("other", { Conflict: ["b3"] });
  await waitForBoards("keys", { Conflict: ["b3"], Unable: ["b1"], Applied: ["b2"] });
  expect(await readKeys()).toEqual([both, both]);

  await lab.kubectl(["delete", "boardsettings", "keys"]);
  await lab.kubectl(["wait", "boardsettings/other", "--for=condition=Applied", "--timeout=120s"]);
  await eventually(async () => expect(await readKeys()).toEqual(Array(2).fill("ssh-ed25519 T3duZXI= owner\n")));
  await lab.kubectl(["delete", "boardsettings", "other"]);
}
