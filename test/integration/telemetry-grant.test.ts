import { setTimeout } from "node:timers/promises";
import { expect, it } from "vitest";
import { telemetryGate } from "#apiserver/telemetry/telemetry-gate.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const root = "bramble/home/telemetry/v1";

it("a granted token hears of boards and workloads, reads no Secret, and ends when it is revoked", async () => {
  const fleet = await SmallFleet.start(["b1"]);
  const { api } = fleet.test;
  const [current, former] = ["new", "old"].map(
    (text) => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`,
  );
  const rootCa = { metadata: { name: "kube-root-ca.crt" }, data: { "ca.crt": `${current}${former}` } };
  await fleet.test.send("POST", "/api/v1/namespaces/kube-system/configmaps", rootCa);
  const connect = async () => connectionTo(fleet.client.transport);
  // The leader's controllers work in the fleet's own time, but another thread signs the token, in real time.
  const meanwhile = async (delayMs: number) => {
    await Promise.all([fleet.pass(delayMs), setTimeout(delayMs)]);
  };
  const bramble = (line: string) => brambleCommand(line, { actions: { connect }, meanwhile });
  const granted = await bramble("telemetry grant display");
  expect(granted).toMatchObject({ code: 0, err: "" });
  const [token = ""] = granted.out.split("\n");
  // A laptop has none of a board's files.
  expect(granted.out).toContain(`cat > bramble-ca.crt <<END\n${current}END\n`);
  expect(granted.out).toContain(`mosquitto_sub -h 10.99.0.1 -p 8884 --cafile bramble-ca.crt`);
  expect(granted.out).toContain(`-t '${root}/#'`);

  const gate = telemetryGate(api.access, "home");
  const identity = await gate.ofToken(token);
  expect(identity?.user).toBe("system:serviceaccount:bramble-telemetry:display");
  if (identity === undefined) throw new Error("no identity");
  expect(await gate.mayHear(identity, `${root}/#`)).toBe(true);
  expect(await gate.mayHear(identity, "homeassistant/#")).toBe(true);
  expect(await gate.mayHear(identity, "#")).toBe(false);
  const attributes = { type: "resource", group: "", version: "v1", subresource: "", namespace: "", name: "" } as const;
  const asked = { ...attributes, verb: "list", resource: "secrets", fields: new Map<string, string>() };
  expect((await api.access.authorizer.authorize(identity, asked)).type).toBe("noOpinion");

  expect((await bramble("telemetry list")).out).toContain("display");
  expect((await bramble("telemetry grant display")).err).toContain("revoke display");
  expect((await bramble("telemetry revoke display")).out).toContain("is revoked");
  expect(await gate.ofToken(token)).toBeUndefined();
  expect((await bramble("telemetry revoke display")).err).toContain("has no grant");
  await fleet.stop();
});
