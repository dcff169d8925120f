/** What one more BoardJob costs a voter, and that its boards get the same slice as from a whole computation. */
import { expect, it, onTestFinished } from "vitest";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";

async function startFleet() {
  const { fleet, shop } = await startTwoNamespaces();
  onTestFinished(() => fleet.stop());
  const readSlice = () => fleet.boards.get("b1")?.slice ?? new Map();
  async function addJob(namespace: string, name: string, container: object = {}) {
    const spec = { restartPolicy: "Never", containers: [{ name: "main", image: "busybox:test", ...container }] };
    await shop.in(namespace).create("BoardJob", name, { spec: { schedule: "0 3 1 7 *", template: { spec } } });
    await fleet.until("the board has it", () => readSlice().has(`BoardJob ${namespace}/${name}`));
  }
  return { fleet, shop, readSlice, addJob };
}

it("plans as many objects for one more job beside 60 as beside 3", async () => {
  const { fleet, addJob } = await startFleet();
  await fleet.pass(2_000);
  const counts: number[] = [];
  for (let others = 0; others <= 60; others += 1) {
    const before = fleet.plannedObjects;
    await addJob("shop", `j${others}`);
    counts.push(fleet.plannedObjects - before);
  }
  expect(counts[3]).toBeGreaterThan(0);
  expect(counts.slice(3)).toEqual(Array(58).fill(counts[3]));
});

it("gives a board all that a further job needs, also with policies in another namespace", async () => {
  const { fleet, shop, readSlice, addJob } = await startFleet();
  await shop.create("Secret", "key", { stringData: { key: "1" } });
  await shop.in("team").create("NetworkPolicy", "closed", { spec: { podSelector: {} } });
  const withSecret = { envFrom: [{ secretRef: { name: "key" } }] };
  const expected = [
    ["shop", withSecret, ["Secret shop/key"]],
    ["shop", withSecret, []],
    ["team", {}, ["Namespace /shop", "Namespace /team", "NetworkPolicy team/closed"]],
    ["team", {}, []],
    ["default", {}, ["Namespace /default"]],
  ] as const;
  await fleet.pass(2_000);
  for (const [index, [namespace, container, others]] of expected.entries()) {
    const before = new Set(readSlice().keys());
    await addJob(namespace, `j${index}`, container);
    const own = [`BoardJob ${namespace}/j${index}`, `Pod ${namespace}/j${index}:run`];
    expect(new Set(readSlice().keys()).difference(before)).toEqual(new Set([...own, ...others]));
  }
});
