/** Puts authentication, authorization and the audit log together. */

import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import { AuditLog, type AuditOptions } from "../audit/audit-log.ts";
import type { TokenReader } from "../authentication/authenticate.ts";
import { ProviderTokens } from "../authentication/oidc/provider-tokens.ts";
import { ServiceAccountKeys } from "../authentication/service-account-key.ts";
import { ServiceAccountTokens } from "../authentication/service-account-tokens.ts";
import type { Extensions } from "../extensions/extensions.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { PluginStream } from "../streams/plugin-stream.ts";
import { type Authorizer, mastersAuthorizer, unionAuthorizer } from "./authorizer.ts";
import { BoardObjects, type HiddenFromBoard } from "./node/board-objects.ts";
import { nodeAuthorizer } from "./node/node-authorizer.ts";
import { OpenRequests } from "./open-requests.ts";
import type { Policy } from "./rbac/policy.ts";
import { PolicyCache } from "./rbac/policy-cache.ts";
import { rbacAuthorizer } from "./rbac/rbac-authorizer.ts";

/** The parts that authenticate and authorize requests. */
export interface Access {
  readonly readToken: TokenReader;
  readonly authorizer: Authorizer;
  readonly policy: () => Promise<Policy>;
  readonly tokens: ServiceAccountTokens;
  /** Tokens that people get from an OpenID Connect provider. */
  readonly providerTokens: ProviderTokens;
  readonly keys: ServiceAccountKeys;
  readonly openRequests: OpenRequests;
  /** The streams that plugins add, each with the permissions that its paths need. */
  readonly streams: readonly PluginStream[];
  /** The audit log; absent if auditing is off. */
  readonly audit?: AuditLog;
}

export interface AccessOptions extends Pick<Access, "streams"> {
  readonly hiding: readonly HiddenFromBoard[];
  readonly store: Pick<ReplicatedStore, "reader" | "transact">;
  /** The fleet's objects, all kinds but events. */
  readonly objects: ObjectStore;
  /** The HTTPS client that calls OpenID Connect providers. */
  readonly extensions: Extensions;
  readonly audit?: AuditOptions | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Sets up authentication and authorization. In-process clients skip both. */
export function createAccess({
  store,
  objects,
  extensions,
  streams,
  hiding,
  audit,
  clock,
  log,
}: AccessOptions): Access {
  const cache = new PolicyCache(objects, log);
  const policy = () => cache.current();
  const boards = new BoardObjects(objects, hiding);
  const keys = new ServiceAccountKeys(store);
  const tokens = new ServiceAccountTokens({ objects, keys, clock });
  const providerTokens = new ProviderTokens({ store, objects, extensions, clock, log });
  return {
    readToken: async (token) => (await tokens.read(token))?.identity ?? providerTokens.read(token),
    providerTokens,
    authorizer: unionAuthorizer([mastersAuthorizer, nodeAuthorizer(boards), rbacAuthorizer(policy)]),
    policy,
    tokens,
    keys,
    openRequests: new OpenRequests(store.reader, clock, log),
    streams,
    ...(audit !== undefined && { audit: new AuditLog(audit, clock) }),
  };
}
