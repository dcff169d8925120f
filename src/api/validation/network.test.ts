import { expect, it } from "vitest";
import { validateTargetAddress } from "./network.ts";

it.each([
  ["10.42.1.5", undefined],
  ["fd00::1", undefined],
  ["10.0.0.0", undefined],
  ["0.0.0.0", "unspecified"],
  ["::", "unspecified"],
  ["127.1.2.3", "loopback"],
  ["::1", "loopback"],
  ["0:0:0:0:0:0:0:1", "loopback"],
  ["::ffff:127.0.0.1", "loopback"],
  ["::ffff:7f00:1", "loopback"],
  ["169.254.169.254", "link-local"],
  ["FE80::1", "link-local"],
  ["224.0.0.5", "multicast"],
  ["ff02::1", "multicast"],
  ["10.42.1", "must be a valid IP address"],
])("traffic to %s: %s", (address, expected) => {
  const messages = validateTargetAddress(address, "ip").map(({ message }) => message);
  expect(messages).toEqual(expected === undefined ? [] : [expect.stringContaining(expected)]);
});
