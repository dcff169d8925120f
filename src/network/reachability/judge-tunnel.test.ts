import { expect, it } from "vitest";
import { judgeTunnel } from "./judge-tunnel.ts";

it.each<[string, string, boolean, string | undefined]>([
  ["a board that is off", "b4", true, undefined],
  ["one of several voters", "b1 b4 b5", true, undefined],
  ["all boards", "b1 b2 b4 b5", true, "NetworkUnavailable: pods cannot reach other boards"],
  ["the voters alone", "b1 b2", true, "Degraded: pods cannot reach b1, b2"],
  [
    "all boards, behind NATs that never let a packet through",
    "b1 b2 b4 b5",
    false,
    "Degraded: pods cannot reach other boards",
  ],
])("a board that does not reach %s", (_, unreachable, isPathExpected, expected) => {
  const sight = { voters: ["b1", "b2"], others: ["b4", "b5"], isPathExpected, isMetered: false, port: 51_820 };
  const fault = judgeTunnel({ ...sight, unreachable: new Set(unreachable.split(" ")) });
  expect(fault && `${fault.condition}: ${fault.message.split(":")[0]}`).toBe(expected);
});

it("a fleet's only voter cannot tell, because all other boards may be off", () => {
  const sight = { voters: [], others: ["b2"], unreachable: new Set(["b2"]), isPathExpected: true, port: 51_820 };
  expect(judgeTunnel({ ...sight, isMetered: false })).toBeUndefined();
});

it("only a metered board, which rarely tries again, asks for a restart after the repair", () => {
  const sight = { voters: ["b1"], others: [], unreachable: new Set(["b1"]), isPathExpected: true, port: 51_820 };
  expect(judgeTunnel({ ...sight, isMetered: true })?.remedy).toContain("systemctl restart bramble");
  expect(judgeTunnel({ ...sight, isMetered: false })?.remedy).not.toContain("restart");
});

it("a board that has only one port is not kept from pods", () => {
  const sight = { voters: ["b1"], others: [], unreachable: new Set(["b1"]), isPathExpected: true, port: 51_820 };
  const fault = judgeTunnel({ ...sight, isMetered: false, fallback: "home.example.org:443" });
  expect(fault).toMatchObject({ reason: "OnePortOnly", condition: "Degraded" });
});
