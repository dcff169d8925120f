import { expect, it } from "vitest";
import type { TreeNode } from "./device-tree.ts";
import { missingDrivers } from "./missing-drivers.ts";

function node(parent: TreeNode | undefined, name: string, values: Record<string, string | number[]>): TreeNode {
  const encode = (value: string | number[]) =>
    typeof value === "string" ? Buffer.from(`${value}\0`) : Buffer.from(Uint32Array.from(value).buffer).swap32();
  const properties = new Map(Object.entries(values).map(([key, value]) => [key, encode(value)]));
  return { path: `${parent?.path ?? ""}/${name}`.replace("//", "/"), parent, properties };
}

const root = node(undefined, "", {});
const bus = node(root, "i2c", { compatible: "maker,i2c" });
const tree = [
  root,
  bus,
  node(root, "mmc@1", { compatible: "maker,card", "vmmc-supply": [1] }),
  node(root, "power", { compatible: "regulator-fixed", phandle: [1], gpio: [2, 3, 0] }),
  node(bus, "pins", { compatible: "maker,pins", phandle: [2], "#gpio-cells": [2] }),
  // Its handle equals the number of the regulator's pin.
  node(root, "screen", { compatible: "maker,screen", phandle: [3] }),
  node(root, "usb@2", { compatible: "maker,usb", status: "disabled" }),
];
const aliases = "alias of:N*T*Cregulator-fixed fixed\nalias of:N*T*Cmaker,i2c i2c_maker\n";
const missing = (present: readonly string[], builtin = "\0maker,card\0maker,pins\0regulator-fixed\0") =>
  missingDrivers(tree, { aliases, image: Buffer.from(builtin), present: new Set(present) });

it("follows the storage to its suppliers, their suppliers and their buses, and no further", () => {
  expect(missing(["fixed", "i2c_maker"])).toEqual([]);
  expect(missing([])).toEqual([
    "/power, which /mmc@1 needs, lacks the module fixed",
    "/i2c, which /mmc@1 needs, lacks the module i2c_maker",
  ]);
});

it("names a device whose driver is neither a module nor built in", () => {
  expect(missing(["fixed", "i2c_maker"], "\0maker,pins\0")).toEqual([
    "/mmc@1 has no driver in this kernel (maker,card)",
  ]);
});
