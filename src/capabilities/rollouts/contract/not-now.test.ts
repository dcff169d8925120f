import { expect, it } from "vitest";
import { readStopQuestion } from "./not-now.ts";

const containers = [{ name: "till", ports: [{ name: "web", containerPort: 8080 }] }, { name: "printer" }];
const read = (given: Readonly<Record<string, string>>) => {
  const entries = Object.entries(given).map(([key, text]) => [`bramble.io/may-stop-${key}`, text]);
  return readStopQuestion({ metadata: { annotations: Object.fromEntries(entries) }, spec: { containers } });
};

it.each([
  [{}, undefined],
  [{ http: "web/free?now=1" }, { container: "till", action: { port: 8080, path: "/free?now=1" }, limitMs: 3_600_000 }],
  [
    { command: "[ ! -e /sale ]", container: "printer", limit: "24h" },
    { container: "printer", action: { command: ["/bin/sh", "-c", "[ ! -e /sale ]"] }, limitMs: 86_400_000 },
  ],
  [{ command: '["till", "idle"]' }, { container: "till", action: { command: ["till", "idle"] }, limitMs: 3_600_000 }],
])("reads %j", (given, question) => expect(read(given)).toEqual(question));

it.each<readonly [Record<string, string>, string, string]>([
  [{ limit: "5m" }, "limit", "needs bramble.io/may-stop-command"],
  [{ command: " " }, "command", "must be a shell command"],
  [{ command: '["till", 1]' }, "command", "must be a shell command"],
  [{ command: "x".repeat(4_097) }, "command", "at most 4096"],
  [{ command: "true", http: "80/" }, "http", "remove one"],
  [{ command: "true", container: "other" }, "container", "till, printer"],
  ...["0s", "25h", "60", "never"].map((limit) => [{ command: "true", limit }, "limit", "from 1s to 24h"] as const),
  ...["/free", "8080", "0/", "65536/", "other/free", "http://shop.example/free", "shop.example:80/", "80/a b"].map(
    (http) => [{ http }, "http", "such as 8080/may-stop"] as const,
  ),
])("names mistake %#", (given, key, advice) =>
  expect(read(given)).toEqual({ key: `bramble.io/may-stop-${key}`, advice: expect.stringContaining(advice) }),
);
