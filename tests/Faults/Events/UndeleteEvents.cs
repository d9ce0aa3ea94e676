using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>Deletes, undeletes, protects and purges a topic of its own, next to the row's workloads.</summary>
internal sealed class UndeleteEvents(Run run, ProcessCluster cluster, KafkaAdmin admin)
{
    private const string Topic = "undeleted";
    private const string Copy = "undeleted-old";
    private const string Group = "undeleted-readers";
    private const int Partitions = 3;

    /// <summary>Kills a node during each step, and wipes another one while the topic is deleted.</summary>
    [Event("undelete-with-kills")]
    public static async Task WithKillsAsync(Run run, ProcessCluster cluster)
    {
        await using var admin = cluster.Nodes.CreateAdmin();
        await new UndeleteEvents(run, cluster, admin).RunAsync();
    }

    /// <summary>
    /// Requires that a cluster from an earlier release destroys a deleted topic, and protects none until it is finalized.
    /// </summary>
    [Event("undelete-is-off")]
    public static Task IsOffAsync(Run run, ProcessCluster cluster, bool isFinalized = false) =>
        run.Steps.AwaitAsync("delete a topic without retention", async () =>
        {
            await using var admin = cluster.Nodes.CreateAdmin();
            await cluster.Client.CreateTopicAsync(Topic);
            var isProtected = await SucceedsAsync(() => admin.Deletions.SetProtectionAsync(Topic, true), ErrorCode.InvalidConfig);
            Expect(isProtected == isFinalized, $"the protection was {(isProtected ? "accepted" : "rejected")}");
            await admin.Deletions.SetProtectionAsync(Topic, false);
            (await admin.DeleteTopicsAsync([Topic]))[0].ThrowIfFailed();
            Expect(await admin.Deletions.ListAsync() is [], "an upgraded cluster has retained a deleted topic");
        });

    private static async Task<bool> SucceedsAsync(Func<Task> call, ErrorCode expected)
    {
        try
        {
            await call();
            return true;
        }
        catch (KafkaException error) when (error.Error == expected)
        {
            return false;
        }
    }

    private static void Expect(bool holds, string anomaly)
    {
        if (!holds)
        {
            throw new AnomalyException(anomaly);
        }
    }

    private async Task RunAsync()
    {
        await cluster.Client.CreateTopicAsync(Topic, partitions: Partitions);
        await cluster.Client.ProduceAsync(Topic, Enumerable.Range(0, 300).Select(static index => ($"{index}", "first")));
        var positions = Enumerable.Range(0, Partitions).ToDictionary(
            static index => new TopicPartition(Topic, index), static index => new OffsetAndMetadata(index + 1));
        Expect((await admin.AlterGroupOffsetsAsync(Group, positions)).All(static one => one.Succeeded), "failed to commit the offsets");
        await using var producer = new KafkaProducer(new()
        {
            BootstrapServers = cluster.Nodes.Bootstrap,
            TransactionalId = Topic,
            TransactionTimeoutMs = 900_000,
        });
        await producer.InitTransactionsAsync();
        var expected = await ReadAsync(Topic);
        producer.BeginTransaction();
        var open = await producer.ProduceAsync(new ProducerRecord(Topic, "open", "committed"));
        expected = [.. expected.Append($"{open.Partition.Partition}/{open.Offset}:open=committed").Order()];

        await KillDuringAsync("delete", "controller", () => CommandAsync("delete", Topic, "--if-exists"));
        await KillDuringAsync("commit", "any", () => producer.CommitTransactionAsync());
        await producer.DisposeAsync();
        await run.RunEventAsync("wipe");
        await PurgeRecreatedAsync();
        await KillDuringAsync("undelete", "controller", () => CommandAsync("undelete", Topic));
        await VerifyAsync(Topic, expected);

        await KillDuringAsync("delete again", "any", () => CommandAsync("delete", Topic, "--if-exists"));
        await KillDuringAsync("create a successor", "any", () => CommandAsync("create", Topic, "--if-not-exists"));
        await KillDuringAsync("undelete with a new name", "any", () => CommandAsync("undelete", Topic, "--as", Copy));
        await VerifyAsync(Copy, expected);
        Expect(await ReadAsync(Topic) is [], "the successor has records of the deleted topic");

        await KillDuringAsync("protect", "controller", () => CommandAsync("protect", Copy));
        Expect(!await SucceedsAsync(() => admin.Deletions.PurgeAsync(Copy), ErrorCode.PolicyViolation), "a protected topic was purged");
        await CommandAsync("unprotect", Copy);
        await CommandAsync("delete", Copy);
        await KillDuringAsync("purge", "any", () => CommandAsync("delete", Copy, "--purge", "--if-exists"));
        await Steps.RequireAsync("no node has a log of the purged topic", FindLeftovers, run.Timeout);
        Expect(
            !await SucceedsAsync(() => admin.Deletions.UndeleteAsync(Copy), ErrorCode.UnknownTopicOrPartition), "a purged topic returned");
    }

    /// <summary>The producer's metadata requests may have created the topic again.</summary>
    private async Task PurgeRecreatedAsync()
    {
        foreach (var topic in (await admin.ListTopicsAsync()).Where(static topic => topic.Name == Topic))
        {
            Expect(await ReadAsync(Topic) is [], "the deleted topic is still readable");
            await admin.Deletions.PurgeAsync(Topic, topic.TopicId);
        }
    }

    private async Task KillDuringAsync(string step, string role, Func<Task> work)
    {
        var id = (await Roles.ChooseAsync(run, cluster, role))[0];
        var delayMs = run.Random.Next(400);
        try
        {
            await run.Steps.AwaitAsync($"{step}, and kill node {id} after {delayMs} ms", () =>
                Task.WhenAll(Task.Run(work), KillAsync()), id);
        }
        catch
        {
            cluster.Nodes.Restart(id);
            throw;
        }

        await run.Steps.RunAsync($"restart node {id}", () => cluster.Nodes.Restart(id));

        async Task KillAsync()
        {
            await Task.Delay(delayMs);
            cluster.Send(Signal.Kill, id);
        }
    }

    /// <summary>Repeats a command that the kill has interrupted, as an operator would.</summary>
    private Task CommandAsync(params string[] arguments) => Steps.RequireAsync(
        $"topics {arguments[0]} succeeds",
        () => CommandLine.Run(run.Program, cluster.Nodes.Bootstrap, ["topics", .. arguments]) is (false, var output) ? [output] : [],
        run.Timeout);

    private async Task VerifyAsync(string topic, List<string> expected)
    {
        var found = await ReadAsync(topic);
        Expect(
            found.SequenceEqual(expected), $"{topic} has returned with {found.Count} records, and lacks {expected.Except(found).Count()}");
        var positions = (await admin.ListGroupOffsetsAsync(Group)).Select(static one => $"{one.Partition}:{one.Offset}").Order().ToList();
        Expect(
            positions.SequenceEqual(Enumerable.Range(0, Partitions).Select(index => $"{topic}-{index}:{index + 1}")),
            $"{topic} has returned with the positions {string.Join(", ", positions)}");
    }

    private async Task<List<string>> ReadAsync(string topic) =>
    [
        .. (await cluster.Client.ConsumeAsync(topic, awaitsMarkers: true)).Select(static one =>
            $"{one.Partition.Partition}/{one.Offset}:{TextOf(one.Key)}={TextOf(one.Value)}").Order(),
    ];

    private static string TextOf(ReadOnlyMemory<byte>? bytes) => Encoding.UTF8.GetString(bytes!.Value.Span);

    private IEnumerable<string> FindLeftovers() =>
        from id in cluster.Nodes.Ids
        from pattern in (string[])["__deleted_*", $"{Copy}-*"]
        from path in Directory.EnumerateDirectories(cluster.Nodes.DataOf(id), pattern)
        where !path.EndsWith("-delete", StringComparison.Ordinal)
        select path;
}
