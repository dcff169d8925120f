/** The controllers of Ingresses, with a real certificate authority. */

import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { epochMs } from "#lib/dates.ts";
import type { CertificateAuthority } from "../leader/certificates/certificate-authority.ts";
import { ingressLeader } from "../leader/ingress-leader.ts";
import { acmeAuthority } from "./acme-authority.ts";
import { findCertificateFault } from "./certificates.ts";

export function acmeIngressLeader(
  context: LeaderContext,
  replaced?: Pick<CertificateAuthority, "order">,
): ControllerExtension {
  const { clock, log } = context;
  const authority = { ...acmeAuthority({ clock, log, directory: "/run/bramble/acme" }), ...replaced };
  return ingressLeader(context, authority, ({ data = {} }, hosts) =>
    findCertificateFault(data, hosts, epochMs(clock.now())),
  );
}
