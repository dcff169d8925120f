import { expect, it } from "vitest";
import { TestApi } from "#test/support/apiserver/test-api.ts";

const template = { spec: { restartPolicy: "Never", containers: [{ name: "main", image: "valve:1" }] } };
const pathIn = (namespace: string) => `/apis/bramble.io/v1/namespaces/${namespace}/boardjobs`;

it("refuses the 251st job of a namespace and the 1,001st of a fleet, and nothing else", {
  timeout: 120_000,
}, async () => {
  const fleet = await TestApi.open();
  const create = async (namespace: string, name: string) => {
    const { status, body } = await fleet.send("POST", pathIn(namespace), { metadata: { name }, spec: { template } });
    return status === 201 ? "created" : `${status} ${body.message}`;
  };
  for (const name of ["a", "b", "c", "d"]) {
    await fleet.send("POST", "/api/v1/namespaces", { metadata: { name } });
    for (let number = 1; number <= 250; number += 1) expect(await create(name, `j${number}`)).toBe("created");
    expect(await create(name, "more")).toMatch(/^403 .*a namespace can have at most 250 BoardJobs: delete some/);
  }
  expect(await create("default", "more")).toMatch(/^403 .*a fleet can have at most 1000 BoardJobs/);
  const suspension = { spec: { suspend: true } };
  expect((await fleet.send("PATCH", `${pathIn("a")}/j1`, suspension, "application/merge-patch+json")).status).toBe(200);
  await fleet.send("DELETE", `${pathIn("a")}/j1`);
  expect(await create("default", "more")).toBe("created");
});
