/** Whether other boards can still find a voter after a change of its address. */
import type { HostFacts } from "../facts.ts";
import type { Finding } from "../finding.ts";

const check = "address";

export function checkAddress({ membership }: HostFacts): readonly Finding[] {
  if (membership === undefined) return [];
  const { address, isLeased, otherVoters, answering } = membership;
  const reserve = `reserve ${address} for this board in the router`;
  if (answering === undefined) {
    const what = "another program uses UDP port 5353 exclusively, so boards cannot find this voter on the LAN";
    const why = "if all voters get new addresses at once, they cannot find one another";
    const fix = `if it is Avahi, set disallow-other-stacks=no in /etc/avahi/avahi-daemon.conf; otherwise ${reserve}`;
    return [{ check, severity: "warning", what, why, fix }];
  }
  if (!isLeased) return [];
  const what = `this board is a voter, and a DHCP server may change its address ${address}`;
  if (otherVoters > 0 && answering === 0) {
    const why = "no other voter answers on this LAN: after a change, other boards may not find this one";
    const fix = `${reserve}; if the others run on this LAN, allow multicast: UDP port 5353, 224.0.0.251`;
    return [{ check, severity: "warning", what, why, fix }];
  }
  const why = "boards on this LAN find it again within a minute; boards elsewhere and copies of its kubeconfig do not";
  return [
    { check, severity: "note", what, why, fix: `nothing to do if all boards are on this LAN; otherwise ${reserve}` },
  ];
}
