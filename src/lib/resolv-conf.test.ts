import { expect, it } from "vitest";
import { parseResolvConf } from "./resolv-conf.ts";

it.each([
  ["search .", []],
  ["domain .", []],
  ["search lan . home.arpa", ["lan", "home.arpa"]],
  ["search lan. LAN lan", ["lan"]],
  ["search lan # from DHCP", ["lan"]],
  ["search lan;old", ["lan"]],
  ["search ~. a..b .lan fritz.box", ["fritz.box"]],
  ["search one\ndomain two three", ["two"]],
  ["domain one\nsearch\ttwo three\nsearch", ["two", "three"]],
  ["\uFEFFsearch lan\r\n", ["lan"]],
])("%j has the search list %j", (text, expected) => {
  expect(parseResolvConf(text).searches).toEqual(expected);
});

it.each([
  ["\uFEFFnameserver 192.0.2.1\r\nnameserver 192.0.2.2\r\n", ["192.0.2.1", "192.0.2.2"]],
  ["nameserver 192.0.2.1 # router\n; nameserver 192.0.2.2\nnameserver 192.0.2.1", ["192.0.2.1"]],
  ["nameserver fe80::1%eth0.7\nnameserver 2001:db8::1", ["fe80::1%eth0.7", "2001:db8::1"]],
  ["nameserver ::1\nnameserver ::ffff:192.0.2.1\nnameserver 1::2::3\nnameserver 1:2", ["::1", "::ffff:192.0.2.1"]],
  ["nameserver 192.0.2.256\nnameserver cafe\nnameserver 192.0.2.1%eth0\nnameserver", []],
])("%j has the servers %j", (text, expected) => {
  expect(parseResolvConf(text).nameservers).toEqual(expected);
});
