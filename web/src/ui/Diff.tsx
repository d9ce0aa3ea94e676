import { structuredPatch } from "diff";
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import { count, visible } from "./format";

const maxChangedLines = 2000;
const options = { context: 8, maxEditLength: maxChangedLines };

/** A unified diff of two texts. */
export function Diff({ before, after }: { before: string; after: string }): JSX.Element {
    const patch = useMemo(
        () => structuredPatch("", "", `${before.trimEnd()}\n`, `${after.trimEnd()}\n`, "", "", options),
        [before, after]);
    if (!patch?.hunks.length) {
        return <p class="empty">{patch ? "No differences." : `Over ${count(maxChangedLines)} lines differ: too many to show.`}</p>;
    }

    return (
        <div class="diff text" role="group" aria-label="Differences">
            {patch.hunks.map((hunk) => (
                <div key={hunk.newStart}>
                    <p class="muted">Line {count(hunk.newStart)}</p>
                    {hunk.lines.map((line, index) => {
                        const Line = line.startsWith("+") ? "ins" : line.startsWith("-") ? "del" : "span";
                        return <Line key={index}>{`${line[0]} ${visible(line.slice(1))}`}</Line>;
                    })}
                </div>
            ))}
        </div>
    );
}
