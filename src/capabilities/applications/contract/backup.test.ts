import { expect, it } from "vitest";
import { listDataFolders } from "./backup.ts";

it("no longer lists a folder of 0.9.0 once it has become a claim", () => {
  const path = "/var/lib/bramble-compose/shop/data";
  const containers = [{ name: "db", image: "db", volumeMounts: [{ name: "data", mountPath: "/data" }] }];
  const template = { spec: { containers, volumes: [{ name: "data", hostPath: { path, type: "DirectoryOrCreate" } }] } };
  const workloads = [{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "db" }, spec: { template } }];
  const metadata = { name: "data.shed", labels: { "bramble.io/own-board": "shed" } };
  const application = { namespace: "shop", workloads, parts: [], shared: [] };
  expect(listDataFolders(application)).toEqual([path]);
  const parts = [{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata }];
  expect(listDataFolders({ ...application, parts })).toEqual([]);
});
