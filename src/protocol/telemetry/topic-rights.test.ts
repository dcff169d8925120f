import { describe, expect, it } from "vitest";
import { rightsToSubscribe } from "./topic-rights.ts";

const root = "bramble/home/telemetry/v1";
const shown = (filter: string) =>
  rightsToSubscribe("home", filter)?.map(({ group, resource, namespace }) =>
    [group === "" ? resource : `${resource}.${group}`, namespace].filter((part) => part !== "").join(" in "),
  );

describe("the rights that a filter takes", () => {
  it.each([
    ["fleet", ["nodes"]],
    ["nodes/#", ["nodes"]],
    ["nodes/pi-1/availability", ["nodes"]],
    ["nodes/+/metrics", ["nodes"]],
    ["attention/#", ["nodes"]],
    ["namespaces/shop/pods/+", ["pods in shop"]],
    ["namespaces/+/pods/+", ["pods"]],
    ["namespaces/shop/pods/web-0", ["pods in shop"]],
    ["namespaces/shop/workloads/daemonsets/+", ["daemonsets.apps in shop"]],
    [
      "namespaces/shop/workloads/+/+",
      [
        ...["daemonsets.apps in shop", "deployments.apps in shop", "statefulsets.apps in shop"],
        ...["jobs.batch in shop", "jobs.batch in shop", "daemonsets.apps in shop"],
      ],
    ],
    ["namespaces/shop/workloads/cronjobs/+", ["jobs.batch in shop"]],
    ["namespaces/shop/claims/#", ["persistentvolumeclaims in shop"]],
    ["namespaces/shop/events", ["events in shop"]],
    ["namespaces/shop/+/+", ["pods in shop", "persistentvolumeclaims in shop"]],
    ["availability", ["nodes"]],
    ["history", ["nodes"]],
    ["namespaces/shop/history", ["events in shop"]],
    ["+", ["nodes", "nodes", "nodes"]],
  ])("of %s are those to list %j", (filter, rights) => {
    expect(shown(`${root}/${filter}`)).toEqual(rights);
  });

  it("of everything are those of every family", () => {
    const namespaced = [
      ...["pods", "daemonsets.apps", "deployments.apps", "statefulsets.apps", "jobs.batch", "jobs.batch"],
      ...["daemonsets.apps", "persistentvolumeclaims", "jobs.batch", "events"],
    ];
    expect(shown(`${root}/#`)).toEqual(["nodes", "nodes", "nodes", "nodes", ...namespaced, "nodes", "events"]);
    expect(shown(`${root}/namespaces/#`)).toEqual([...namespaced, "events"]);
  });

  it("of Home Assistant's discovery are those of boards", () => {
    expect(shown("homeassistant/#")).toEqual(["nodes"]);
  });

  it.each([
    "",
    "#",
    "+/#",
    "+/home/telemetry/v1/fleet",
    "bramble/#",
    "bramble/+/telemetry/v1/fleet",
    "bramble/other/telemetry/v1/fleet",
    "bramble/home/telemetry/v2/#",
    "bramble/home/v1/raft/#",
    "bramble/home/v1/node/pi-1/down/#",
    "$share/all/bramble/home/telemetry/v1/fleet",
    "$SYS/#",
    `${root}/fleet/more`,
    `${root}/nodes`,
    `${root}/namespaces/shop/secrets/+`,
    `${root}/namespaces/shop/workloads/replicasets/+`,
    `${root}/nodes/#/metrics`,
    `${root}/nodes/pi+/metrics`,
    `${root}/__proto__`,
    `${root}/constructor/+/+`,
  ])("are nobody's to have where the filter is %j", (filter) => {
    expect(rightsToSubscribe("home", filter)).toBeUndefined();
  });
});
