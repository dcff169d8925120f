/** The numbers of ports that a board forwards. They follow from the bits in the mark of a connection. */

/** The largest number of UDP ports of one Service, and of its other ports. */
export const markedPortsMax = 63;

/** The largest number of host ports for one pod. */
export const hostPortsMax = 256;
