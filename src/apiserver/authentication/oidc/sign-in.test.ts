import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import type { Clock } from "#lib/clock.ts";
import { type Logger, silentLogger } from "#lib/logger.ts";
import { HttpsExtensionTransport } from "#platform/host/clients/extension-transport.ts";
import { TestHttps } from "#test/support/apiserver/test-https.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SignInProvider } from "#test/support/sign-in-provider.ts";
import { Extensions } from "../../extensions/extensions.ts";
import { createObjectStore } from "../../storage/object-store.ts";
import { ProviderTokens } from "./provider-tokens.ts";

const people = [
  { sub: "1", email: "anna@example.org", groups: ["operators"], site: "harbour" },
  { sub: "2", email: "ben@example.org", email_verified: false, site: "harbour" },
  { sub: "3", email: "cleo@example.org", site: "elsewhere" },
  { sub: "4", email: "dan@example.org", groups: ["system:masters"], site: "harbour" },
  { sub: "5", site: "harbour" },
];

const storedKeys = "/bramble/provider-keys";
const settingsPath = "/api/v1/namespaces/kube-system/configmaps";
const extensionTransport = new HttpsExtensionTransport();
let server: TestHttps;
let provider: SignInProvider;

beforeAll(async () => {
  server = await TestHttps.open(0, undefined, undefined, undefined, {}, { extensionTransport });
  provider = await SignInProvider.open({ people });
});
afterAll(async () => {
  await provider.close();
  await server.server.close();
  extensionTransport.close();
});

beforeEach(async () => {
  // The provider's tokens are of now.
  const { clock } = server.fleet;
  clock.advance(Math.max(0, Date.now() - clock.nowMs()));
  const reply = await configure();
  expect(reply.status, reply.body.message).toBe(201);
});

const jwt = () => ({
  issuer: { url: provider.issuer, certificateAuthority: provider.caPem, audiences: ["kubernetes"] },
  claimValidationRules: [{ claim: "site", requiredValue: "harbour" }],
  claimMappings: {
    username: { claim: "email", prefix: "" },
    groups: { claim: "groups", prefix: "sso:" },
    uid: { claim: "sub" },
  },
});

function configMap(jwt: readonly object[]) {
  const configuration = JSON.stringify({
    apiVersion: "apiserver.config.k8s.io/v1beta1",
    kind: "AuthenticationConfiguration",
    jwt,
  });
  return { metadata: { name: "authentication" }, data: { configuration } };
}

/** Replaces the settings. */
async function configure(change: object = {}) {
  await server.fleet.send("DELETE", `${settingsPath}/authentication`);
  return server.fleet.send("POST", settingsPath, configMap([{ ...jwt(), ...change }]));
}

/** Until the next test. */
async function closeProvider() {
  await provider.close();
  onTestFinished(async () => {
    provider = await SignInProvider.open({ people });
  });
}

function whoAmI(token: string, headers: Readonly<Record<string, string>> = {}) {
  return server.ask("/apis/authentication.k8s.io/v1/selfsubjectreviews", {
    method: "POST",
    body: "{}",
    headers: { authorization: `Bearer ${token}`, ...headers },
    as: undefined,
  });
}

/** A voter that has just started. */
function newVoter(clock: Clock = server.fleet.clock) {
  const { store } = server.fleet;
  const reasons: unknown[] = [];
  const log: Logger = { ...silentLogger, warn: (_, fields) => reasons.push(fields?.["reason"]) };
  const objects = createObjectStore(store, clock);
  const extensions = new Extensions(objects, extensionTransport);
  const tokens = new ProviderTokens({ store, objects, extensions, clock, log });
  return {
    /** Whose the token is, or the logged reason why it is nobody's. */
    read: async (token: string) => (await tokens.read(token))?.user ?? reasons.pop(),
  };
}

it("signs a person in, with the groups that the provider names", async () => {
  const token = await provider.signIn("1");
  const user = { username: "anna@example.org", uid: "1", groups: ["sso:operators", "system:authenticated"] };
  expect((await whoAmI(token)).json).toMatchObject({ status: { userInfo: user } });
  const review = await server.fleet.send("POST", "/apis/authentication.k8s.io/v1/tokenreviews", { spec: { token } });
  expect(review.body.status).toMatchObject({ authenticated: true, user });
});

it("gives rights to groups of the provider, impersonation among them", async () => {
  const roles = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings";
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" };
  const subjects = [{ apiGroup: "rbac.authorization.k8s.io", kind: "Group", name: "sso:operators" }];
  const token = await provider.signIn("1");
  expect((await whoAmI(token, { "impersonate-user": "jane" })).status).toBe(403);
  await server.fleet.send("POST", roles, { metadata: { name: "operators" }, roleRef, subjects });
  const { json } = await whoAmI(token, { "impersonate-user": "jane" });
  expect(json.status.userInfo).toMatchObject({ username: "jane" });
});

it.each([
  ["1", "photos", /^it is for the audience "photos", not for kubernetes: correct the client/],
  ["2", "kubernetes", /has not verified the address "ben@example.org"/],
  ["3", "kubernetes", /its claim site is "elsewhere", not "harbour"/],
  ["5", "kubernetes", /its claim email, which names the user, is missing/],
])("refuses person %s with a token for %s, and logs why", async (sub, client, reason) => {
  const token = await provider.signIn(sub, client);
  expect((await whoAmI(token)).status).toBe(401);
  expect(await newVoter().read(token)).toMatch(reason);
});

it("refuses names that are Kubernetes' own", async () => {
  const { username } = jwt().claimMappings;
  await configure({ claimMappings: { username, groups: { claim: "groups", prefix: "" } } });
  const token = await provider.signIn("4");
  expect((await whoAmI(token)).status).toBe(401);
  expect(await newVoter().read(token)).toMatch(/names "system:masters", and system: is for/);
});

it("refuses a token that has expired, and one from a time that this board's clock has not reached", async () => {
  const token = await provider.signIn("1");
  const later = new VirtualClock(Date.now() + 3_600_000);
  expect(await newVoter(later).read(token)).toMatch(/^it expired at .* sign in again$/);
  const unset = new VirtualClock(60_000);
  expect(await newVoter(unset).read(token)).toMatch(
    /this board's clock shows 1970-01-01T00:01:00.000Z: set the clock$/,
  );
});

it("takes over the provider's new key, and refuses the old one from then on", async () => {
  const old = await provider.signIn("1");
  const voter = newVoter();
  expect(await voter.read(old)).toBe("anna@example.org");
  provider.changeKey();
  server.fleet.clock.advance(10_000);
  expect(await voter.read(await provider.signIn("1"))).toBe("anna@example.org");
  expect(await voter.read(old)).toMatch(/^no current key of .* has signed it$/);
});

it("renews keys in use, so that a withdrawn one ends", async () => {
  const old = await provider.signIn("1");
  const clock = new VirtualClock(Date.now());
  const voter = newVoter(clock);
  expect(await voter.read(old)).toBe("anna@example.org");
  provider.changeKey();
  expect(await voter.read(old)).toBe("anna@example.org");
  // Longer than the token lives, by the monotonic clock alone.
  const monotonicMs = clock.monotonicMs() + 3_600_000;
  clock.monotonicMs = () => monotonicMs;
  expect(await voter.read(old)).toMatch(/^no current key/);
});

it("checks tokens while the provider is away, also on a voter that has never reached it", async () => {
  const token = await provider.signIn("1");
  expect(await newVoter().read(token)).toBe("anna@example.org");
  await closeProvider();
  expect(await newVoter().read(token)).toBe("anna@example.org");
  await server.fleet.send("DELETE", `${settingsPath}/authentication`);
  expect(await newVoter().read(token)).toBeUndefined();
});

it("says why a provider's keys cannot be fetched", async () => {
  const token = await provider.signIn("1");
  const { issuer } = jwt();
  await configure({ issuer: { ...issuer, certificateAuthority: server.authority.caPem } });
  expect(await newVoter().read(token)).toMatch(/could not be fetched: .* set issuer.certificateAuthority/);
  await configure({ issuer: { ...issuer, discoveryURL: `${provider.issuer}/jwks` } });
  expect(await newVoter().read(token)).toMatch(/it is not the address of an OpenID Connect provider/);
  await configure({ issuer: { ...issuer, discoveryURL: `${provider.issuer}/nowhere` } });
  expect(await newVoter().read(token)).toMatch(/answered with status 404: check the address/);
  await closeProvider();
  expect(await newVoter().read(token)).toMatch(/the connection was refused/);
});

it.each([
  [{ issuer: { url: "http://a.example", audiences: ["a"] } }, "jwt[0].issuer.url", "URL scheme must be https"],
  [{ issuer: { url: "https://a.example", audiences: ["a", "b"] } }, "audienceMatchPolicy", "must be MatchAny"],
  [{ issuer: { url: "https://a.example" } }, "jwt[0].issuer.audiences", "Required value"],
  [{ claimMappings: { username: { claim: "sub" } } }, "username.prefix", "prefix is required when claim is set"],
  [{ claimMappings: { username: { expression: "claims.sub +" } } }, "username.expression", "compilation failed"],
  [{ claimMappings: { username: { expression: "claims.email" } } }, "username.expression", "claims.email_verified"],
  [
    { claimMappings: { username: { claim: "a", prefix: "", expression: "claims.a" } } },
    "username",
    "can't both be set",
  ],
  [{ claimMappings: { username: { claim: "sub", prefix: "system:" } } }, "username.prefix", "must not begin with"],
  [{ issuers: {} }, "jwt[0]", "issuers"],
])("refuses the settings %j", async (change, field, message) => {
  const { status, body } = await configure(change);
  expect(status).toBe(422);
  expect(body.message).toContain(field);
  expect(body.message).toContain(message);
});

it("refuses settings from authors who may not impersonate everybody", async () => {
  const group = "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system";
  const rules = [{ verbs: ["*"], apiGroups: [""], resources: ["configmaps"] }];
  const roleRef = { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "eve" };
  const subjects = [{ apiGroup: "rbac.authorization.k8s.io", kind: "User", name: "eve" }];
  await server.fleet.send("POST", `${group}/roles`, { metadata: { name: "eve" }, rules });
  await server.fleet.send("POST", `${group}/rolebindings`, { metadata: { name: "eve" }, roleRef, subjects });
  const reply = await server.ask(`${settingsPath}/authentication`, {
    method: "PUT",
    headers: { "impersonate-user": "eve" },
    body: JSON.stringify(configMap([])),
  });
  expect(reply.status).toBe(403);
  expect(reply.json.message).toContain("needs the right to impersonate all users and groups");
});

it("ignores settings that were stored before authors were checked", async () => {
  const token = await provider.signIn("1");
  const mutations = ["settings", "keys"].map((name) => ({ type: "delete", key: `/bramble/provider-${name}` }) as const);
  await server.fleet.store.transact({ compares: [], mutations });
  expect(await newVoter().read(token)).toMatch(
    /^the ConfigMap kube-system\/authentication has no effect: .* Delete it and create it again$/,
  );
  await configure();
  expect(await newVoter().read(token)).toBe("anna@example.org");
});

it("accepts settings of earlier releases, which made no record of authors, as soon as a voter has used them", async () => {
  const token = await provider.signIn("1");
  const { store } = server.fleet;
  expect(await newVoter().read(token)).toBe("anna@example.org");
  const { value = "" } = (await store.reader.get(storedKeys)) ?? {};
  await store.transact({ compares: [], mutations: [{ type: "delete", key: "/bramble/provider-settings" }] });
  expect(await newVoter().read(token)).toBe("anna@example.org");
  await store.transact({ compares: [], mutations: [{ type: "delete", key: storedKeys }] });
  const voter = newVoter();
  expect(await voter.read(token)).toMatch(/has no effect/);
  // By a voter that is not upgraded yet.
  await store.transact({ compares: [], mutations: [{ type: "put", key: storedKeys, value }] });
  expect(await voter.read(token)).toBe("anna@example.org");
});

it("reports to the administrator what is wrong with a provider or a token", async () => {
  const { providerTokens } = server.fleet.api.access;
  const token = await provider.signIn("1", "photos");
  const providers = [{ issuer: provider.issuer, audiences: ["kubernetes"] }];
  const refusal = expect.stringContaining('it is for the audience "photos"');
  expect(await providerTokens.report(token)).toEqual({ providers, token: { refusal } });
  expect(await providerTokens.report(await provider.signIn("1"))).toMatchObject({
    token: { user: "anna@example.org" },
  });
  expect(await providerTokens.report("x")).toMatchObject({ token: { refusal: "it is no JSON Web Token" } });
  await server.fleet.send("DELETE", `${settingsPath}/authentication`);
  expect(await providerTokens.report(undefined)).toEqual({ providers: [] });
});

it("follows expressions on the claims", async () => {
  const claimMappings = {
    username: { expression: "'sso:' + claims.sub" },
    groups: { expression: "claims.?groups.orValue([]).map(group, 'sso-' + group)" },
    extra: [{ key: "example.org/site", valueExpression: "claims.site" }],
  };
  const claimValidationRules = [{ expression: "claims.site == 'harbour'", message: "the harbour's people only" }];
  const userValidationRules = [{ expression: "user.username != 'sso:5'", message: "a shared account" }];
  const reply = await configure({ claimMappings, claimValidationRules, userValidationRules });
  expect(reply.status, reply.body.message).toBe(201);
  expect((await whoAmI(await provider.signIn("1"))).json.status.userInfo).toMatchObject({
    username: "sso:1",
    groups: ["sso-operators", "system:authenticated"],
    extra: { "example.org/site": ["harbour"] },
  });
  expect(await newVoter().read(await provider.signIn("3"))).toMatch(/the harbour's people only$/);
  expect(await newVoter().read(await provider.signIn("5"))).toMatch(/"sso:5" is not admitted: a shared account$/);
});
