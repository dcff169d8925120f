import { expect, it } from "vitest";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findManualVolumePaths, writableHostPaths } from "./host-paths.ts";

function podWith(source: object, readOnly = false) {
  const containers = [{ name: "app", image: "app", volumeMounts: [{ name: "v", mountPath: "/v", readOnly }] }];
  const spec = { nodeName: "shed", volumes: [{ name: "v", ...source }], containers };
  return podResource.schema.parse({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "app", namespace: "shop" },
    spec,
  });
}

it.each([
  [{ path: "/home/pi/app/./data/" }, "/home/pi/app/data"],
  [{ path: "/etc/mosquitto" }, "/etc/mosquitto"],
  [{ path: "/devices" }, "/devices"],
  [{ path: "/dev/ttyUSB0" }, undefined],
  [{ path: "/var/run/docker.sock" }, undefined],
  [{ path: "/srv/app", type: "Socket" }, undefined],
  [{ path: "/etc/localtime" }, undefined],
  [{ path: "/var/lib/bramble/pki" }, undefined],
  [{ path: "/" }, undefined],
])("the hostPath %j has data at %s", (hostPath, path) => {
  expect(writableHostPaths(podWith({ hostPath }))[0]?.path).toBe(path);
  expect(writableHostPaths(podWith({ hostPath }, true))).toEqual([]);
});

it("finds a volume that was created by hand on the boards of its claim's pods", () => {
  const spec = { hostPath: { path: "/srv/db" }, claimRef: { namespace: "shop", name: "db" } };
  const volume = persistentVolumeResource.schema.parse({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "db" },
    spec,
  });
  const pods = [podWith({ persistentVolumeClaim: { claimName: "db" } })];
  expect(findManualVolumePaths(volume, pods)).toEqual([{ board: "shed", path: "/srv/db" }]);
});
