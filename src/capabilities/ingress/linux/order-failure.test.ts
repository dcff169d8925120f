import { expect, it } from "vitest";
import { toOrderError } from "./order-failure.ts";

const directory = "https://acme.example.org/dir";
const hosts = ["www.a.example.org", "a.example.org"];
const problem = (type: string, detail: string) =>
  `2026/01/01 10:00:00 Could not obtain certificates:\n\terror: one or more domains had a problem:\n[a.example.org] acme: error: 400 :: urn:ietf:params:acme:error:${type} :: ${detail}\n`;

it.each([
  [
    "a closed port",
    problem("connection", "192.0.2.1: Connection refused"),
    "it cannot reach http://a.example.org/ (192.0.2.1: Connection refused): let port 80 of this name's address lead to a board",
  ],
  [
    "a closed port, from lego 4.22 on",
    problem("connection", "refused").replace("] acme", "] invalid authorization: acme"),
    "it cannot reach http://a.example.org/ (refused): let port 80 of this name's address lead to a board",
  ],
  [
    "a problem in a line of another form, without a host",
    "level=ERROR type=urn:ietf:params:acme:error:dns: NXDOMAIN",
    "it finds no address of {www.a.example.org,a.example.org} (NXDOMAIN): create the name at your DNS provider",
  ],
  [
    "a forbidden name",
    problem("rejectedIdentifier", "Domain name does not end with a valid public suffix, url: "),
    "it issues none for a.example.org (Domain name does not end with a valid public suffix): use a name that it accepts, or another authority",
  ],
  [
    "another message",
    "2026/01/01 10:00:00 [INFO] acme: Registering\n2026/01/01 10:00:00 no idea\n",
    "the order failed: no idea",
  ],
])("the reason is said in plain words: %s", (_, output, expected) => {
  expect(toOrderError(output, directory, hosts).message).toBe(expected);
});

it("a limit names the time of the next order", () => {
  const output =
    "acme: error: 429 :: POST :: https://acme.example.org/new-order :: urn:ietf:params:acme:error:rateLimited :: too many certificates (5) already issued for this exact set of domains in the last 168h0m0s, retry after 2026-01-02 12:34:56 UTC: see https://example.org/limits";
  const { message, notBeforeMs } = toOrderError(output, directory, hosts);
  expect(message).toMatch(/^its limit is reached \(too many certificates/);
  expect(notBeforeMs).toBe(Date.parse("2026-01-02T12:34:56Z"));
});
