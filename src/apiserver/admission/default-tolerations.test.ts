import { expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const containers = [{ name: "main", image: "hello:1" }];
const away = (taint: string, tolerationSeconds?: number) => ({
  key: `node.kubernetes.io/${taint}`,
  operator: "Exists",
  effect: "NoExecute",
  ...(tolerationSeconds !== undefined && { tolerationSeconds }),
});

it.each([
  ["a pod that says nothing", undefined, [away("not-ready", 60), away("unreachable", 60)]],
  ["one that speaks of one taint", [away("unreachable", 0)], [away("unreachable", 0), away("not-ready", 60)]],
  ["one that bears everything", [{ operator: "Exists" }], [{ operator: "Exists" }]],
  [
    "one that bears a taint that sends nobody away",
    [{ ...away("unreachable"), effect: "NoSchedule" }],
    [{ ...away("unreachable"), effect: "NoSchedule" }, away("not-ready", 60), away("unreachable", 60)],
  ],
])("%s stays for a minute on a board that is away", async (_, tolerations, expected) => {
  const test = await TestApi.open();
  const { status, body } = await test.send("POST", "/api/v1/namespaces/default/pods", {
    metadata: { name: "web" },
    spec: { containers, tolerations },
  });
  expect([status, body.spec.tolerations]).toEqual([201, expected]);
});
