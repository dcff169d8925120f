import { describe, expect, it } from "vitest";
import { hrefOf, nameSubject, parseRoute, parseTokenHash, type Route } from "./routes.ts";

describe("an address", () => {
  it.each<[Route, string]>([
    [{ view: "fleet" }, "#/fleet"],
    [{ view: "board", node: "pi 1/2" }, "#/boards/pi%201%2F2"],
    [
      { view: "workload", namespace: "default", resource: "daemonsets", name: "hello" },
      "#/workloads/default/daemonsets/hello",
    ],
    [{ view: "pod", namespace: "default", name: "hello-x", tab: "terminal" }, "#/pods/default/hello-x/terminal"],
    [{ view: "application", namespace: "shop", type: "helm", name: "till" }, "#/applications/shop/helm/till"],
    [{ view: "services" }, "#/services"],
    [{ view: "ingresses", filter: "shop/till" }, "#/ingresses/shop/till"],
    [{ view: "boards", text: "a=b&c?/", marks: ["hot", "full"] }, "#/boards?q=a%3Db%26c%3F%2F&is=hot&is=full"],
    [{ view: "attention" }, "#/attention"],
    [{ view: "apply" }, "#/apply"],
    [
      { view: "apply", edited: { namespace: "shop", resource: "deployments", name: "till" } },
      "#/apply/shop/deployments/till",
    ],
  ])("of %o is %s, and is read back", (route, href) => {
    expect(hrefOf(route)).toBe(href);
    expect(parseRoute(href)).toEqual(route);
  });

  it.each(["", "#", "#/", "#/nowhere", "#/boards/", "#/boards/%E0%A4%A"])(
    "that leads nowhere, like %j, is the fleet's",
    (hash) => {
      expect(parseRoute(hash)).toEqual({ view: "fleet" });
    },
  );

  it("may hold a token, and nothing else beside it", () => {
    expect(parseTokenHash("#token=eyJh.b_c-d.e")).toBe("eyJh.b_c-d.e");
    for (const hash of ["#/fleet", "#token=", "#token=a/b", "#/pods/token=a/b"])
      expect(parseTokenHash(hash)).toBeUndefined();
  });
});

it.each([
  ["#/board-jobs/default/hello", "#/board-jobs/default/bad", false],
  ["#/board-jobs/default/hello/pi-1", "#/board-jobs/default/hello/pi-2", false],
  ["#/boards/pi-1", "#/boards/pi-2", false],
  ["#/pods/default/a/log", "#/pods/shop/a/log", false],
  ["#/secrets/default/a", "#/configmaps/default/a", false],
  ["#/storage/default/a/files", "#/storage/default/b/files", false],
  ["#/storage/default/a", "#/storage/default/a/files/logs", true],
  ["#/pods/default/a/log", "#/pods/default/a/events", true],
  ["#/secrets/default/a", "#/secrets/default/a/pi-1", true],
  ["#/boards", "#/boards?q=pi", true],
])("%s and %s share a page and its answers: %s", (one, other, isShared) => {
  const pages = [{ name: "board-jobs" }, { name: "storage", subjectLength: 2 }];
  const subjectOf = (hash: string) => nameSubject(parseRoute(hash, pages), pages);
  expect(subjectOf(one) === subjectOf(other)).toBe(isShared);
});
