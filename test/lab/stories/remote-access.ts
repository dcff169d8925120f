/** `bramble ssh` reaches a board whose port 22 is closed to the LAN, and the fleet records the visit. */

import { expect } from "vitest";
import type { Lab } from "../lab.ts";
import { startLabSshd } from "../lab-sshd.ts";
import { addLabUser } from "../lab-user.ts";
import { eventually } from "../wait-until.ts";

const firewall = `table inet closed {
  chain input { type filter hook input priority -10; iifname "eth0" tcp dport 22 drop; }
}
`;

export async function remoteAccessStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "remote-access");
  await lab.on("b2")(["nft", "-f", "-"], firewall);
  await startLabSshd(lab, "b2", user.folder);
  await expect(user.bramble("ssh -F config root@b2", "hostname; exit 3")).rejects.toMatchObject({
    status: 3,
    stdout: "b2\n",
  });
  await expect(user.bramble("ssh --board b1,b2 -F config root@ hostname")).rejects.toMatchObject({
    status: 1,
    stdout: "b2 | b2\n",
    stderr: expect.stringContaining("b1 failed: its sshd was not reached"),
  });
  const listVisits = () => user.kubectl("get events --all-namespaces --field-selector=reason=RemoteAccess");
  await eventually(async () => expect(await listVisits()).toMatch(/node\/b2 .* connected to sshd/));
  await user.leave();
}
