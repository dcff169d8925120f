import { expect, it } from "vitest";
import { createSiblingTest, nameWorkload } from "./application-name.ts";

const service = (namespace: string, project: string, name: string) =>
  ({ namespace, resource: "deployments", name, application: { type: "compose", name: project } }) as const;

it("calls a workload by its application, and tells the service only if there are several", () => {
  const all = [
    service("kiosk", "kiosk", "screen"),
    service("wiki", "wiki", "web"),
    service("wiki", "wiki", "db"),
    service("shop", "wiki", "web"),
    { namespace: "shop", resource: "daemonsets", name: "till" },
  ];
  const hasSiblings = createSiblingTest([...all, { ...service("kiosk", "kiosk", "clean-1"), owner: {} }]);
  expect(all.map((each) => nameWorkload(each, hasSiblings(each)))).toEqual([
    "kiosk",
    "wiki (web)",
    "wiki (db)",
    "shop/wiki",
    "shop/till",
  ]);
});
