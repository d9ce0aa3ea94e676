namespace Simulation.Exploration;

/// <param name="Steps">The length of the longest schedule that was needed to reach a state.</param>
/// <param name="IsCut">Whether <see cref="Scenario.MaxSteps"/> ended the search.</param>
/// <param name="Failure">The violated law and a shortest schedule that violates it; null if all laws held.</param>
internal sealed record Outcome(int States, int Steps, bool IsCut, string? Failure);

/// <summary>Runs every schedule of a scenario, breadth first. Schedules that reach the same state continue as one.</summary>
internal sealed class Explorer(Scenario scenario)
{
    private const int BudgetBits = 4;
    private const int BudgetMask = (1 << BudgetBits) - 1;

    private readonly int count = scenario.Create.Length;
    private readonly ProcessStates processes = new(scenario.Create);
    private readonly LinkQueues links = new();
    private readonly ReachedStates reached = new();
    private readonly HashSet<(int, int, int, int)> lawful = [];
    private readonly List<Step> steps = [];

    /// <summary>The step that is running, for the report of a failure.</summary>
    private (int Parent, Step Step)? running;

    public Outcome Run()
    {
        var depth = 0;
        try
        {
            reached.TryAdd(new ReachedStates.Entry { State = Settle() });
            var next = 0;
            for (; next < reached.Count && depth < scenario.MaxSteps; depth++)
            {
                for (var end = reached.Count; next < end; next++)
                {
                    Expand(next);
                }
            }

            var isCut = next < reached.Count;
            return new Outcome(reached.Count, isCut ? depth : depth - 1, isCut, null);
        }
        catch (Exception e)
        {
            var reason = e is LawBrokenException ? e.Message : e.ToString();
            return new Outcome(reached.Count, depth + 1, IsCut: false, string.Join("\n  ", [reason, .. DescribeSchedule()]));
        }
    }

    /// <summary>Starts the processes, and runs one schedule without faults until they are idle.</summary>
    private GlobalState Settle()
    {
        var state = default(GlobalState);
        for (var index = 0; index < count; index++)
        {
            Apply(ref state, index, processes.Start(index));
        }

        state = RunUntilIdle(state);
        for (var i = 0; i < scenario.InitialWrites; i++)
        {
            var write = Array.FindIndex(processes.ChoicesOf(state[0]), static choice => choice.Kind == StepKind.Write);
            Apply(ref state, 0, processes.Take(state[0], write));
            state = RunUntilIdle(state);
        }

        return state;
    }

    private GlobalState RunUntilIdle(GlobalState state)
    {
        for (FindSteps(state); steps.FindIndex(IsUnlimited) is >= 0 and var first; FindSteps(state))
        {
            state = After(state, steps[first]);
            Check(state);
        }

        return state;
    }

    private static bool IsUnlimited(Step step) => step.Kind == StepKind.Unlimited;

    private void Expand(int number)
    {
        var state = reached[number].State;
        FindSteps(state);
        if (!steps.Exists(IsUnlimited) && HasOnlyWritten(state))
        {
            running = number == 0 ? null : (reached[number].Parent, reached[number].Step);
            scenario.CheckProgress(ProcessesOf(state));
        }

        foreach (var step in steps)
        {
            running = (number, step);
            var next = After(state, step);
            if (reached.TryAdd(new ReachedStates.Entry { State = next, Parent = number, Step = step }))
            {
                Check(next);
            }
        }
    }

    private void FindSteps(in GlobalState state)
    {
        steps.Clear();
        var allowed = AllowedKinds(state);
        for (sbyte to = 0; to < count; to++)
        {
            var choices = processes.ChoicesOf(state[to]);
            for (short place = 0; place < choices.Length; place++)
            {
                Offer(new Step(choices[place].Kind, Step.NoSender, to, place), allowed);
            }

            for (sbyte from = 0; from < count; from++)
            {
                // A node's messages to itself do not cross the network.
                var onLink = from == to ? StepKind.Unlimited : allowed;
                var inFlight = links[state[GlobalState.Link(from, to)]].Length;
                for (short place = 0; place < inFlight; place++)
                {
                    Offer(new Step(place == 0 ? StepKind.Unlimited : StepKind.Reorder, from, to, place), onLink);
                }

                if (inFlight > 0)
                {
                    Offer(new Step(StepKind.Lose, from, to, 0), onLink);
                    Offer(new Step(StepKind.Duplicate, from, to, 0), onLink);
                }
            }
        }
    }

    private void Offer(Step step, StepKind allowed)
    {
        if ((step.Kind & allowed) == step.Kind)
        {
            steps.Add(step);
        }
    }

    private GlobalState After(GlobalState state, Step step)
    {
        for (var i = 0; i < scenario.Budgets.Length; i++)
        {
            state[GlobalState.Used] += (scenario.Budgets[i].Kinds & step.Kind) == 0 ? 0 : 1 << (i * BudgetBits);
        }

        if (step.From == Step.NoSender)
        {
            Apply(ref state, step.To, processes.Take(state[step.To], step.Place));
            return state;
        }

        var link = GlobalState.Link(step.From, step.To);
        var message = links[state[link]][step.Place];
        state[link] = links.RemoveAt(state[link], step.Place);
        if (step.Kind == StepKind.Duplicate)
        {
            state[link] = links.Append(state[link], message);
        }

        if (step.Kind != StepKind.Lose)
        {
            Apply(ref state, step.To, processes.Receive(state[step.To], message));
        }

        return state;
    }

    private void Apply(ref GlobalState state, int index, Transition transition)
    {
        state[index] = transition.State;
        foreach (var (to, message) in transition.Sent)
        {
            var link = GlobalState.Link(index, to);
            state[link] = links.Append(state[link], message);
        }
    }

    private StepKind AllowedKinds(in GlobalState state)
    {
        var allowed = StepKind.Unlimited;
        for (var i = 0; i < scenario.Budgets.Length; i++)
        {
            allowed |= UsedOf(state, i) < scenario.Budgets[i].Count ? scenario.Budgets[i].Kinds : StepKind.Unlimited;
        }

        return allowed;
    }

    private bool HasOnlyWritten(GlobalState state) =>
        Enumerable.Range(0, scenario.Budgets.Length).All(i => scenario.Budgets[i].Kinds == StepKind.Write || UsedOf(state, i) == 0);

    private static int UsedOf(in GlobalState state, int budget) => (state[GlobalState.Used] >> (budget * BudgetBits)) & BudgetMask;

    private void Check(in GlobalState state)
    {
        if (lawful.Add((state[0], state[1], state[2], state[3])))
        {
            scenario.Check(ProcessesOf(state));
        }
    }

    private Process[] ProcessesOf(GlobalState state) => [.. Enumerable.Range(0, count).Select(index => processes[state[index]])];

    private Stack<string> DescribeSchedule()
    {
        var lines = new Stack<string>();
        for (var at = running; at is var (parent, step); at = parent == 0 ? null : (reached[parent].Parent, reached[parent].Step))
        {
            lines.Push(Describe(reached[parent].State, step));
        }

        return lines;
    }

    private string Describe(in GlobalState before, Step step)
    {
        if (step.From == Step.NoSender)
        {
            return $"node {step.To}: {processes.ChoicesOf(before[step.To])[step.Place].Name}";
        }

        var message = processes.ContentOf(links[before[GlobalState.Link(step.From, step.To)]][step.Place]);
        return $"{step.From} to {step.To}{(IsUnlimited(step) ? "" : $", {step.Kind}")}: {message}";
    }
}
