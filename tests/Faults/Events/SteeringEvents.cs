using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Pauses, rewinds and skips running groups. At each step, the coordinator is killed and the command is interrupted.</summary>
internal static class SteeringEvents
{
    private const string Releasing = "Waiting";
    private const string Copying = "Copying";
    private const string Returning = "Waiting for the members to get";

    [Event("steer-with-kills")]
    public static async Task SteerAsync(Run run, ProcessCluster cluster)
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        foreach (var group in run.Workloads.OfType<SteeredWorkload>())
        {
            var drill = new Drill(run, cluster, admin, group);
            await run.Steps.AwaitAsync($"pause and resume {group.Name}", drill.PauseAsync);
            foreach (var step in (string[])[Releasing, Returning])
            {
                await run.Steps.AwaitAsync($"rewind {group.Name}, with a kill at '{step}'", () => drill.RewindAsync(step));
            }

            foreach (var step in (string[])[Releasing, Copying, Returning])
            {
                await run.Steps.AwaitAsync($"skip in {group.Name}, with a kill at '{step}'", () => drill.SkipAsync(step));
            }
        }
    }

    /// <summary>Checks that steering is rejected while the cluster can still be rolled back.</summary>
    [Event("steering-waits")]
    public static Task ExpectRejectionAsync(Run run, ProcessCluster cluster) => run.Steps.AwaitAsync("steering is rejected", async () =>
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        foreach (var group in (string[])["consumer-group", "share-group"])
        {
            try
            {
                await admin.Steering.PauseAsync(group);
                throw new AnomalyException($"group {group} was paused before the upgrade was finalized");
            }
            catch (KafkaException error) when (error.Message.Contains("features finalize", StringComparison.Ordinal))
            {
                // The workloads' progress shows that nothing was paused.
            }
        }
    });

    private sealed class Drill(Run run, ProcessCluster cluster, KafkaAdmin admin, SteeredWorkload group)
    {
        private const int RewoundRecords = 3;

        private readonly List<long> skipped = [];

        public async Task PauseAsync()
        {
            await InterruptAsync(Releasing, (progress, token) => admin.Steering.PauseAsync(group.Name, null, progress, token));
            var processed = group.Processed.Count;
            await RestartAsync(await KillCoordinatorAsync());
            await Nodes.Await($"{group.Name} is stable", async () => (await admin.DescribeGroupsAsync([group.Name]))[0].State == "Stable");
            Expect(group.Processed.Count == processed, "got records while it was paused");
            await InterruptAsync(Returning, (progress, token) => admin.Steering.ResumeAsync(group.Name, null, progress, token));
        }

        public async Task RewindAsync(string step)
        {
            var start = group.Processed.Count;
            var moves = await InterruptAsync(step, (progress, token) =>
                admin.Steering.ResetOffsetsAsync(group.Name, [group.Partition], OffsetTarget.By(-RewoundRecords), progress, token));
            var target = moves[0].To;
            await Nodes.Await($"{group.Name} reads offset {target} again", () =>
                Task.FromResult(group.Processed.Count(one => one == (group.Partition, target)) > 1));
            var lowest = group.Processed.Skip(start).Where(one => one.Partition == group.Partition).Min(static one => one.Offset);
            Expect(lowest >= target, $"was rewound to {target}, but read {lowest}");
        }

        public async Task SkipAsync(string step)
        {
            await Nodes.Await($"{group.Name} has caught up", async () => (await admin.Lag.DescribeAsync(group.Name)).Records < 3);
            var poison = await group.PoisonAsync(admin);
            var isSkipped = await InterruptAsync(step, async (progress, token) => await admin.Steering.SkipAsync(
                await admin.Steering.PlanSkipAsync(group.Name, group.Partition, copyTopic: group.DeadLetterTopic, cancellation: token),
                progress, token));
            skipped.Add(poison);
            var letters = await cluster.Client.ConsumeAsync(group.DeadLetterTopic);
            var copied = letters.ConvertAll(static letter =>
                long.Parse(letter.Headers.Single(static header => header.Key == "__dlq.errors.offset").Value!.Value.Span, null));
            Expect(isSkipped && copied.SequenceEqual(skipped),
                $"skipped {string.Join(", ", skipped)}, and copied {string.Join(", ", copied)}");
            group.History.Deliver(letters[^1].ValueText!);
        }

        private void Expect(bool condition, string anomaly)
        {
            if (!condition)
            {
                throw new AnomalyException($"group {group.Name} {anomaly}");
            }
        }

        /// <summary>Interrupts a command at a step, kills the coordinator, and runs the command again while that node is down.</summary>
        private async Task<T> InterruptAsync<T>(string step, Func<IProgress<string>?, CancellationToken, Task<T>> command)
        {
            using var interruption = new CancellationTokenSource(run.Timeout);
            var trap = new StepTrap(step, interruption);
            try
            {
                await command(trap, interruption.Token);
            }
            catch (OperationCanceledException) when (trap.IsSprung)
            {
                var node = await KillCoordinatorAsync();
                try
                {
                    using var limit = new CancellationTokenSource(run.Timeout);
                    return await command(null, limit.Token);
                }
                finally
                {
                    await RestartAsync(node);
                }
            }

            throw new TimeoutException($"the command for {group.Name} ended without the step '{step}'");
        }

        private async Task<int> KillCoordinatorAsync()
        {
            var node = (await admin.DescribeGroupsAsync([group.Name]))[0].Coordinator.NodeId;
            cluster.Send(Signal.Kill, node);
            return node;
        }

        private async Task RestartAsync(int node)
        {
            await Task.Run(() => cluster.Nodes.Restart(node));
            await cluster.AwaitHealthyAsync([.. cluster.Nodes.Ids]);
        }
    }

    private sealed class StepTrap(string step, CancellationTokenSource interruption) : IProgress<string>
    {
        public bool IsSprung { get; private set; }

        public void Report(string value)
        {
            if (value.StartsWith(step, StringComparison.Ordinal))
            {
                IsSprung = true;
                interruption.Cancel();
            }
        }
    }
}
