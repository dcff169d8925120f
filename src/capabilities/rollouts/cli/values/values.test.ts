/** `bramble values`, against an API server in this process. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

const home = "/api/v1/namespaces/default";
const folder = mkdtempSync(join(tmpdir(), "bramble-values-"));
let fleet: TestApi;

const bramble = (line: string | readonly string[]) =>
  brambleCommand(line, { actions: { connect: async () => connectionTo(fleet.api.asTransport(administrator)) } });
const shown = async (line: string) =>
  (await bramble(`values show ${line}`)).out.trim().replace(/ +/g, " ").split("\n").slice(1);

beforeEach(async () => {
  fleet = await TestApi.open();
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b1" } });
  await fleet.send("POST", "/api/v1/nodes", { metadata: { name: "b2", labels: { room: "greenhouse" } } });
  await fleet.send("POST", `${home}/secrets`, { metadata: { name: "db" } });
  expect(
    await bramble(["apply", "-f", join(import.meta.dirname, "../../../../../config/samples/sensor-fleet/config.yaml")]),
  ).toMatchObject({ code: 0, err: "" });
});
afterAll(() => rmSync(folder, { recursive: true }));

describe("bramble values", () => {
  it("shows what a board gets, and from where", async () => {
    expect(await shown("--board b2")).toEqual([
      "configmap/sensor INTERVAL 10 sensor-room-greenhouse room=greenhouse",
      "configmap/sensor OFFSET -1.5 sensor-b2 b2",
      "configmap/sensor ROOM greenhouse sensor-room-greenhouse room=greenhouse",
    ]);
    expect(await shown("sensor")).toHaveLength(6);
  });

  it("makes, changes and deletes variants as keys come and go", async () => {
    const said = async (line: string) => (await bramble(`values ${line}`)).out;
    expect(await said("set sensor ROOM=a=b INTERVAL= --board b1")).toBe("configmap/sensor-b1 created\n");
    expect(await shown("--board b1")).toContain("configmap/sensor ROOM a=b sensor-b1 b1");
    expect(await said("set cm/sensor ROOM=a=b --board b1")).toContain("unchanged");
    expect(await said("set sensor ROOM=c --group room==greenhouse")).toBe("configmap/sensor-room-greenhouse changed\n");
    expect(await said("unset sensor ROOM --board b1")).toBe("configmap/sensor-b1 changed\n");
    expect(await said("unset sensor ROOM --board b1")).toContain("b1 has no value of its own for ROOM");
    expect(await said("unset sensor INTERVAL --board b1")).toBe("configmap/sensor-b1 deleted\n");
  });

  it("hides Secrets unless asked", async () => {
    await bramble("values set db password=grün --board b1");
    expect(await shown("db --board b1")).toEqual(["secret/db password <hidden> db-b1 b1"]);
    expect((await bramble("values show -o json")).out).not.toMatch(
      new RegExp(`grün|${Buffer.from("grün").toString("base64")}`),
    );
    expect(await shown("db --board b1 --show-secrets")).toEqual(["secret/db password grün db-b1 b1"]);
  });

  it("takes files byte for byte, and prints no control characters", async () => {
    const path = join(folder, "value");
    writeFileSync(path, Buffer.from([0xff, 0xfe, 0x41, 0]));
    await bramble(`values set sensor --from-file OFFSET=${path} --board b2`);
    expect((await fleet.get(`${home}/configmaps/sensor-b2`)).body.binaryData).toEqual({ OFFSET: "//5BAA==" });
    writeFileSync(path, "\ufeffa\r\n\u001b[2Jb");
    await bramble(`values set sensor --from-file OFFSET=${path} --board b2`);
    expect((await fleet.get(`${home}/configmaps/sensor-b2`)).body.data).toEqual({ OFFSET: "\ufeffa\r\n\u001b[2Jb" });
    expect((await bramble("values show")).out).not.toContain("\u001b");
  });

  it("warns of a tie when it is made, and whenever it is shown", async () => {
    const tie = "sensor-room-greenhouse and sensor-room give ROOM different values on b2";
    expect((await bramble("values set sensor ROOM=x --group room")).err).toContain(tie);
    expect((await bramble("values show")).err.split(tie)).toHaveLength(2);
    expect((await bramble("values show --board b1")).err).toBe("");
  });

  it.each([
    ["set sensor A=1", "give --board NAME or --group LABELS"],
    ["set sensor A --board b1", "write KEY=VALUE"],
    ["set sensor --board b1", "give a value"],
    ["set sensor A=1 --board b1,all", "no board can have the name"],
    ["set sensor A=1 --board b44", "there is no board b44"],
    ["set sensor A=1 --group kubernetes.io/hostname=b44", "there is no board b44"],
    ["set sensor A=1 --group a=(", "such as room=kitchen"],
    ["set sensor --from-file A=/dev/zero --board b1", "larger than 1 MiB"],
    ["set sensor-b2 A=1 --board b1", "name configmap/sensor instead"],
    ["set secret/sensor A=1 --board b1", "bramble create secret generic sensor"],
    ["show pod/sensor", "write configmap/NAME or secret/NAME"],
    ["show --board b9", "there is no board b9"],
  ])("refuses %s", async (line, words) => {
    const { code, err } = await bramble(`values ${line}`);
    expect(err).toContain(words);
    expect(code).not.toBe(0);
  });
});
