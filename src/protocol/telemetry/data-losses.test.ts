import { expect, it } from "vitest";
import { listLosses } from "./data-losses.ts";

it("lists the data of this board only, and counts backups and the copies of online boards", () => {
  const copy = { node: "b1", state: "Complete" as const, ageMs: 60_000, isOnline: true };
  const claims = [
    { namespace: "default", name: "notes", node: "b2", copies: [] },
    { namespace: "default", name: "copied", node: "b2", copies: [copy] },
    { namespace: "default", name: "keeper-away", node: "b2", copies: [{ ...copy, isOnline: false }] },
    { namespace: "default", name: "elsewhere", node: "b1", copies: [] },
  ];
  const paths = [{ namespaces: ["default"], path: "/srv/data", node: "b2", backupAgeMs: 5 * 3_600_000 }];
  const directories = [
    { node: "b2", key: "a", subject: "Retained volume of shop/old" },
    { node: "b2", key: "b", subject: "Copy of default/elsewhere", isElsewhere: true },
  ];
  const bridge = { namespace: "farm", problems: [], time: "", backlogBytes: 0, dropped: {} };
  const bridges = [
    { ...bridge, name: "readings", node: "b2", backlogMessages: 3 },
    { ...bridge, name: "readings", node: "b1", backlogMessages: 9 },
    { ...bridge, name: "sent", node: "b2", backlogMessages: 0 },
  ];
  expect(listLosses("b2", { claims, paths, directories, bridges })).toEqual([
    { subject: "Claim default/notes", lost: "everything" },
    { subject: "Claim default/copied", lost: "the changes of the last 60 seconds" },
    { subject: "Claim default/keeper-away", lost: "everything" },
    { subject: "Folder /srv/data", lost: "the changes of the last 5 hours" },
    { subject: "Retained volume of shop/old", lost: "everything" },
    { subject: "Bridge farm/readings", lost: "3 unsent messages" },
  ]);
});
