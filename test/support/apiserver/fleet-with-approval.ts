/** The join service and the waiting list on a `TestApi`, with one token for approval. */
import { randomUUID } from "node:crypto";
import { tokenSecret } from "#api/board-token.ts";
import { answerAsker } from "#apiserver/joining/approval/answer-asker.ts";
import type { ApprovalOptions } from "#apiserver/joining/approval/approval-options.ts";
import { approveBoard, denyBoards, showWaitingList } from "#apiserver/joining/approval/decide-requests.ts";
import { createJoinService, type JoinService } from "#apiserver/joining/join-service.ts";
import { ownerAnnotations } from "#daemon/lists/owner-annotations.ts";
import { formatTokenCredential } from "#lib/join-token.ts";
import { silentLogger } from "#lib/logger.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, hashCsrKey, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { toBoardId } from "#protocol/join-exchange.ts";
import { administrator, TestApi } from "./test-api.ts";

export class FleetWithApproval {
  readonly api: TestApi;
  readonly credential = { id: "aaaaaa", secret: "0123456789abcdef" };
  readonly #options: ApprovalOptions;
  readonly #joining: JoinService;

  private constructor(api: TestApi, authority: ReturnType<typeof openFleetAuthority>) {
    this.api = api;
    const common = { store: api.store, clock: api.clock, log: silentLogger };
    this.#options = {
      ...common,
      api: api.api.asTransport(administrator),
      hashCsrKey,
      ownerAnnotations,
      tellInvited: () => Promise.reject(new Error("this fleet has only one voter")),
      newUid: randomUUID,
    };
    const fleet = { fleet: "test", podCidr: "10.42.0.0/16", apiPort: 6443, brokerPort: 8883 };
    this.#joining = createJoinService({ ...common, ...fleet, openAuthority: async () => authority }, (asker) =>
      answerAsker(this.#options, asker),
    );
  }

  static async open(api?: TestApi): Promise<FleetWithApproval> {
    const authority = openFleetAuthority(await createFleetAuthority("test"));
    const fleet = new FleetWithApproval(api ?? (await TestApi.open()), authority);
    const terms = { expiresMs: undefined, voter: false, approval: true, description: "" };
    await fleet.api.send("POST", "/api/v1/namespaces/kube-system/secrets", tokenSecret(fleet.credential, terms));
    return fleet;
  }

  /** A board with a key of its own. `ask` takes changes of its join request. */
  async newBoard(serial: string, model = "Raspberry Pi 4") {
    const { csrPem } = await createKeyAndCsr("pi");
    const token = formatTokenCredential(this.credential);
    const request = { token, node: "pi", csrPem, address: "192.0.2.1", role: "board", asker: { serial, model } };
    return {
      id: toBoardId(await hashCsrKey(csrPem)),
      ask: (changes: object = {}) => this.#joining.join({ ...request, ...changes }),
    };
  }

  list() {
    return showWaitingList(this.#options);
  }

  approve(body: unknown, options: Partial<ApprovalOptions> = {}) {
    return approveBoard({ ...this.#options, ...options }, body);
  }

  deny(boards: unknown) {
    return denyBoards(this.#options, { boards });
  }
}
