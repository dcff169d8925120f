/** An application is listed, stopped, started and deleted by its name. */
import { expect } from "vitest";
import { changeFiles } from "#test/support/git-server.ts";
import type { Lab } from "../lab.ts";
import { addLabUser } from "../lab-user.ts";
import { eventually } from "../wait-until.ts";

const project = `name: notes
services:
  web:
    image: bramble/hello:1
    environment: { PASSWORD: horse }
    restart: always
    stop_grace_period: 1s
`;

export async function applicationsStory(lab: Lab): Promise<void> {
  const user = await addLabUser(lab, "applications");
  const type = (line: string) => user.bramble(`${line} -n ${user.namespace}`);
  const waitForVerdict = (verdict: RegExp) => eventually(async () => expect(await type("get apps")).toMatch(verdict));
  changeFiles(user.folder, { "compose.yaml": project });
  await type("apply -f compose.yaml");
  await waitForVerdict(/^notes .*Running/m);

  await type("suspend app/notes");
  await waitForVerdict(/^notes .*Stopped/m);
  await type("resume app/notes");
  await user.readyPods(1);

  await type("delete app notes --yes --data trash");
  const kinds = "deployments,pods,services,secrets,networkpolicies,persistentvolumeclaims";
  await eventually(async () => expect(await user.kubectl(`get ${kinds} -o name`)).toBe(""));
  await user.leave();
}
