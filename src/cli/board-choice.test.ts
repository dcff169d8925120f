import { Command } from "commander";
import { beforeAll, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { ApiClient } from "#client/api-client.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { addBoardChoiceOptions, chooseBoards } from "./board-choice.ts";

let owner: ApiClient;
let tenant: ApiClient;

beforeAll(async () => {
  const fleet = await TestApi.open();
  for (const [name, shop] of [
    ["till-10", "north"],
    ["till-9", "north"],
    ["shed", "south"],
  ])
    await fleet.send("POST", "/api/v1/nodes", { metadata: { name, labels: { shop } } });
  owner = new ApiClient(fleet.api.asTransport(administrator));
  const refusal = ApiError.forbidden({ group: "", plural: "nodes" }, "", "no role allows it");
  tenant = new ApiClient({ ...owner.transport, request: () => Promise.reject(refusal) });
});

async function choose(client: ApiClient, line: string, ownBoards?: readonly string[]): Promise<string> {
  const command = addBoardChoiceOptions(new Command().exitOverride().configureOutput({ writeErr: () => {} }));
  command.parse(line === "" ? [] : line.split(" "), { from: "user" });
  return (await chooseBoards(client, command.opts(), ownBoards)).map(({ name }) => name).join(" ");
}

it.each([
  ["--board till-9 --board shed --board shed", "shed till-9"],
  ["--board till-9,shed", "shed till-9"],
  ["--boards shop=north", "till-9 till-10"],
  ["--boards shop --boards shop!=north", "shed"],
  ["--boards shop=south --board till-9", "shed till-9"],
  ["--all-boards", "shed till-9 till-10"],
])("%s chooses %s", async (line, names) => {
  expect(await choose(owner, line)).toBe(names);
});

it.each([
  ["", "no board is named"],
  ["--board shed --board attic --board barn", "there is no board attic, barn"],
  ["--board Shed!", "is not a name"],
  ["--boards=", "is not a selector"],
  ["--boards shop=west --board shed", "no board has these labels"],
  ["--all-boards --board shed", "cannot be used with"],
])("refuses %j", async (line, cause) => {
  await expect(choose(owner, line)).rejects.toThrow(cause);
});

it("lets a user who may not list boards choose by name, or all boards that the command knows", async () => {
  expect(await choose(tenant, "--board shed")).toBe("shed");
  expect(await choose(tenant, "--all-boards", ["till-9", "shed", "shed"])).toBe("shed till-9");
  await expect(choose(tenant, "--all-boards")).rejects.toThrow("name each board with --board");
  await expect(choose(tenant, "--boards shop=north", ["shed"])).rejects.toThrow("--boards needs the right");
});
