import { expect, it } from "vitest";
import { createSiblingTest, createWordLookup, nameWorkload } from "./application-name.ts";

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

it("gives tables a word that commands take, and keeps the kind where a name is ambiguous", () => {
  const all = [
    service("wiki", "wiki", "web"),
    service("wiki", "wiki", "db"),
    service("shop", "kiosk", "screen"),
    { namespace: "shop", resource: "daemonsets", name: "till" },
    { namespace: "shop", resource: "cronjobs", name: "kiosk" },
  ];
  expect(all.map(createWordLookup(all))).toEqual([
    "app/wiki(web)",
    "app/wiki(db)",
    "app/kiosk",
    "app/till",
    "cronjob/kiosk",
  ]);
});
