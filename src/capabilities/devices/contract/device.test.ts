import { expect, it } from "vitest";
import { podWarnings } from "#api/effects/pod-warnings.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { cells, created, createErrors, kindUnderTest } from "#test/support/api/kind-under-test.ts";
import { hostPathDeviceWarnings } from "./host-path-devices.ts";

const resource = kindUnderTest("bramble.io/v1", "Device");
const device = (spec: object, name = "zigbee") => ({
  apiVersion: "bramble.io/v1",
  kind: "Device",
  metadata: { name },
  spec,
});
const usb = { vendor: "10c4", product: "ea60" };

it("is for the namespace default, and shows a serial number on one line", () => {
  expect(created(resource, device({ usb })).spec).toEqual({ usb: { ...usb, type: "serial" }, namespaces: ["default"] });
  expect(cells(resource, device({ usb: { ...usb, serial: 'a"\nb' } }), 0)["Match"]).toBe(
    'USB 10c4:ea60, serial number "a\\"\\nb"',
  );
});

it.each([
  [{}, "give `usb` or `path`"],
  [{ usb, path: "/dev/ttyUSB0" }, "may not be given together"],
  [{ usb: { vendor: "10c4" } }, "give `vendor` and `product`, or `port`"],
  [{ usb: { port: "xhci-hcd.0/1" } }, "a port belongs to one board"],
  [{ usb: { ...usb, vendor: "0x10c4" } }, "must be 4 hexadecimal digits"],
  [{ path: "/dev" }, "must be a path below /dev"],
  [{ path: "/dev/../etc/shadow" }, "must not end with '/', or contain"],
  [{ path: "/dev/shm/link" }, "must not be /dev/shm"],
  [{ path: "/dev/tty\nUSB0" }, "control characters"],
  [{ usb, namespaces: ["Home"] }, "spec.namespaces[0]"],
])("refuses %j", (spec, words) => {
  expect(createErrors(resource, device(spec))).toEqual([expect.stringContaining(words)]);
});

it.each(['a"b', "a\nb", "a.b", "null"])("refuses the name %j", (name) => {
  expect(createErrors(resource, device({ usb }, name)).join()).toContain("metadata.name");
});

it("is recommended instead of a hostPath that a container cannot open", () => {
  const warnings = (hostPath: object, container: object = {}) => {
    const containers = [
      { name: "main", image: "app", volumeMounts: [{ name: "stick", mountPath: "/dev/stick" }], ...container },
    ];
    const spec = { containers, volumes: [{ name: "stick", hostPath }] };
    return podWarnings(
      podSchema.parse({ apiVersion: "v1", kind: "Pod", metadata: { name: "web" }, spec }).spec,
      undefined,
      "spec",
      hostPathDeviceWarnings,
    );
  };
  const stick = { path: "/dev/ttyUSB0", type: "CharDevice" };
  for (const hostPath of [stick, { path: "/dev/sda", type: "BlockDevice" }])
    expect(warnings(hostPath)).toEqual([
      expect.stringMatching(/container main cannot open .* "bramble devices name NAME PATH"/),
    ]);
  expect(warnings(stick, { securityContext: { privileged: true } })).toEqual([]);
  expect(warnings(stick, { volumeMounts: [] })).toEqual([]);
  expect(warnings({ ...stick, path: "/dev/urandom" })).toEqual([]);
});
