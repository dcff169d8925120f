import { expect, it } from "vitest";
import type { CliActions } from "#cli/cli-actions.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { MonitoringActions } from "./monitoring-actions.ts";

async function report(actions: Partial<CliActions & MonitoringActions>) {
  const archives: ReadonlyMap<string, string>[] = [];
  const said = await brambleCommand("report", {
    actions: { ...actions, writeArchive: async (_, all) => void archives.push(all) },
  });
  return { ...said, text: [...(archives[0] ?? [])].map(([name, text]) => `${name}\n${text}`).join("") };
}

it("has events, pods and the log, but no secret wherever it has turned up", async () => {
  const fleet = await TestApi.open();
  const place = "/api/v1/namespaces/default";
  await fleet.send("POST", `${place}/secrets`, { metadata: { name: "db" }, stringData: { password: 'hunter"2&co\n' } });
  const containers = [
    { name: "a", image: "web:1", args: ["--key=in-arguments"], env: [{ name: "KEY", value: "in-variables" }] },
  ];
  await fleet.send("POST", `${place}/pods`, {
    metadata: { name: "web", annotations: { a: "in-annotations" } },
    spec: { containers },
  });
  const involvedObject = { kind: "Pod", namespace: "default", name: "web" };
  await fleet.send("POST", `${place}/events`, {
    metadata: { name: "e" },
    involvedObject,
    message: 'probe failed for hunter"2&co',
  });
  const journal = [
    "join with BR1ab::abcdef.0123456789abcdef now",
    "fetching https://me:in-url@git.example/a?token=in-query",
    "authorization: Bearer in-header-1234 eyJin-jwt-head.in-jwt-body.sig",
    "-----BEGIN EC PRIVATE KEY-----\\ninkey\\n-----END EC PRIVATE KEY-----",
  ];
  const connect = async () => connectionTo(fleet.api.asTransport(administrator));
  const { code, text } = await report({ connect, journal: async () => journal.join("\n") });
  expect(code).toBe(0);
  expect(text).toContain('"message": "probe failed for [hidden]"');
  expect(text).toMatch(/fleet\/pods.json[\s\S]*"name": "web"/);
  expect(text).toContain("abcdef.[hidden] now\nfetching https://[hidden]@git.example/a?token=[hidden]");
  expect(text).not.toMatch(/hunter|in-[a-z]+|inkey|0123456789abcdef/);
});

it("is written on a board that cannot ask its fleet, and names what is missing", async () => {
  const { code, err, text } = await report({
    connect: () => Promise.reject(new Error("no voter answers")),
    journal: async () => "link lost",
  });
  expect(code).toBe(0);
  expect(text).toContain("this-board/bramble.log\nlink lost");
  for (const place of [err, text]) expect(place).toContain("missing: the fleet: no voter answers");
});
