import type { JSX } from "preact";
import { Tag } from "../ui/parts";

const labels: Record<string, string> = {
    NoMembers: "no members",
    StuckMember: "stuck",
    SlowMembers: "too slow",
    HotPartition: "hot partition",
    OpenTransaction: "open transaction",
    RebalanceLoop: "rebalance loop",
    StuckRebalance: "stuck rebalance",
    Paused: "paused",
};

/** Shows why a group or a partition is behind. */
export const causeTag = (cause: string | null | undefined): JSX.Element | null =>
    (cause ? <Tag level="warning">{labels[cause] ?? cause}</Tag> : null);
