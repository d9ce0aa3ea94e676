import { cleanup, configure, render, screen, waitFor } from "@testing-library/preact";
import { afterEach, expect, it, vi } from "vitest";
import { go } from "../src/router";
import { Balancing } from "../src/views/Balancing";

configure({ asyncUtilTimeout: 15_000 });

afterEach(cleanup);

it("keeps the focus in the form, and plans again, when the cluster changes", async () => {
    const overview = { draining: [], maintenance: [] as number[], job: null };
    let plans = 0;
    vi.stubGlobal("fetch", async (url: string) => {
        if (url.endsWith("/balancing/plan")) {
            plans++;
            return Response.json({ brokers: [], moves: [], bytes: 0, refusals: [], warnings: [], running: 0 });
        }

        return Response.json(url.endsWith("/topics") ? [{ name: "orders" }] : overview);
    });
    go("/balancing/replication-factor?topic=orders&factor=2");
    render(<Balancing />);
    await screen.findByText("Nothing needs to move.");
    screen.getByLabelText("New replication factor").focus();
    const plansBefore = plans;

    overview.maintenance = [3];
    await waitFor(() => expect(plans).toBeGreaterThan(plansBefore));

    expect(document.activeElement).toBe(screen.getByLabelText("New replication factor"));
});
