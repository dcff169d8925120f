import { expect, it, onTestFinished } from "vitest";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { sendUserWrite, userKinds } from "./namespace-user-writes.ts";
import { startTwoNamespaces } from "./two-namespaces.ts";

it("has a valid object of each kind that a namespace's user may create", async () => {
  const { fleet, team } = await startTwoNamespaces();
  onTestFinished(() => fleet.stop());
  const allowed = new Set<string>();
  for (const { kind } of builtInKinds.stored) if ((await team.tryCreate(kind, "?")).status !== 403) allowed.add(kind);
  expect([...allowed].sort()).toEqual(userKinds);
  for (const kind of userKinds) {
    const write = { kind, name: "notes", isInTemplate: true, labels: { a: "1" }, annotations: { b: "2", c: null } };
    const { status, body } = await sendUserWrite(team, write);
    expect.soft(status, `${kind}: ${body.message}`).toBe(201);
  }
});
