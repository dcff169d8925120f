/** Tries every row of the table in `docs/references.md` as a user of another namespace. */
import { expect, it, onTestFinished } from "vitest";
import { readReferenceTable } from "#test/support/reference-table.ts";
import { startTwoNamespaces } from "#test/support/two-namespaces.ts";
import { bridgeTrials } from "./references/bridge-trials.ts";
import { dataTrials } from "./references/data-trials.ts";
import { ingressTrials } from "./references/ingress-trials.ts";
import { networkTrials } from "./references/network-trials.ts";
import { podTrials } from "./references/pod-trials.ts";
import { serviceTrials } from "./references/service-trials.ts";

const trials = { ...networkTrials, ...podTrials, ...dataTrials, ...serviceTrials, ...ingressTrials, ...bridgeTrials };

it("every row has a trial, and every trial a row", () => {
  expect(Object.keys(trials).sort()).toEqual(Array.from(readReferenceTable().keys()).sort());
});

it.each(Object.entries(trials))("%s", async (_, trial) => {
  const namespaces = await startTwoNamespaces();
  onTestFinished(() => namespaces.fleet.stop());
  await trial(namespaces);
});
