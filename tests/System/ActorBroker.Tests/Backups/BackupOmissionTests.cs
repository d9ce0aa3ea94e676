using System.Net.Sockets;
using ActorBroker.Backup;
using ActorBroker.Backup.Restoring;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Testing;
using static ActorBroker.Tests.Backups.BackupClusters;
using static ActorBroker.Tests.Backups.ClusterRestoreTests;

namespace ActorBroker.Tests.Backups;

/// <summary>What a backup lacks, or a restore has left unfinished, is either read after all or reported.</summary>
public sealed class BackupOmissionTests : IDisposable
{
    private readonly DirectoryInfo scratch = Scratch.Create("omissions");

    public void Dispose() => scratch.Delete(recursive: true);

    [Fact]
    public async Task An_unfinished_restore_is_a_finding_until_it_finishes()
    {
        await using var kafka = await TestKafka.StartAsync();
        using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers });
        var arguments = new BackupArguments([new("loading", "source", Guid.NewGuid(), 1, 1)]);

        await new RestoreClient(client).ChangeAsync(BackupAction.Begin, arguments, default);
        Assert.Contains("1 topic(s), including loading", Assert.Single(await ClusterLinkHealth.RunAsync(client.Admin, default)).What);

        await new RestoreClient(client).ChangeAsync(BackupAction.Finish, arguments, default);
        Assert.Empty(await ClusterLinkHealth.RunAsync(client.Admin, default));
    }

    [Fact]
    public async Task A_backup_includes_the_partitions_that_are_added_before_its_cut()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders", 1));
        using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers });

        // The run reads the users after it has listed the topics.
        var request = new BackupRequest(static names => names)
        {
            ReadUsers = _ =>
            {
                AddPartition(kafka, 2);
                return [];
            },
        };
        await using var writer = BackupDirectory.OpenForWriting(scratch.FullName);

        var (manifest, _) = await new BackupRun(client, () => writer, new QuietProgress()).RunAsync(request, default);

        Assert.Equal((true, 2), (manifest.IsConsistent, Assert.Single(manifest.Topics).Partitions.Length));
        Assert.Empty(manifest.Omissions!);
    }

    [Fact]
    public async Task Partitions_that_keep_being_added_are_named_by_the_backup_and_by_a_restore_of_the_topic()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders", 1));
        using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers });

        // The run selects the topics after it has listed them.
        var count = 1;
        var request = new BackupRequest(names =>
        {
            AddPartition(kafka, ++count);
            return names;
        });
        await using (var writer = BackupDirectory.OpenForWriting(scratch.FullName))
        {
            var result = await new BackupRun(client, () => writer, new QuietProgress()).RunAsync(request, default);
            Assert.StartsWith("Topic orders got new partitions", Assert.Single(result.Manifest.Omissions!));
            Assert.False(result.Manifest.IsConsistent);
        }

        var restored = Succeeded(await Run(kafka, "restore", "--dir", scratch.FullName, "--topic", "orders", "--as", "copy"));
        Assert.Contains("got new partitions", restored.GetProperty("notRestored").ToString());
    }

    [Fact]
    public async Task A_setting_that_the_target_does_not_have_is_left_out_and_named()
    {
        await using var kafka = await TestKafka.StartAsync();
        using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers });
        var configs = new Dictionary<string, string> { ["later.setting"] = "1", ["retention.ms"] = "5000" };
        var saved = new SavedTopic("orders", 1, Guid.NewGuid(), 1, configs, new Dictionary<string, string>(), []);
        var (topic, report) = (new TopicRestore(saved, "orders", [null!]), new RestoreReport(new QuietProgress()));

        await new TopicPlanner(client, report, new RestoreRequest(["orders"]), brokers: 1)
            .PlanAsync(topic, new RenumberingRestore(client, new QuietProgress()), default);

        Assert.Equal(["retention.ms"], topic.Settings.Keys);
        Assert.Contains("later.setting", Assert.Single(report.NotRestored));
    }

    [Theory]
    [InlineData("selected", "orders selected")]
    [InlineData("skipped", "orders")]
    public async Task A_backup_includes_a_selected_topic_that_was_created_before_its_cut(string topic, string saved)
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders", 1));
        using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers });
        var request = new BackupRequest(static names => names.Except(["skipped"]))
        {
            ReadUsers = _ =>
            {
                Task.Run(() => kafka.Admin.CreateTopicsAsync([new NewTopic(topic, 1, 1)])).GetAwaiter().GetResult();
                return [];
            },
        };
        await using var writer = BackupDirectory.OpenForWriting(scratch.FullName);

        var result = await new BackupRun(client, () => writer, new QuietProgress()).RunAsync(request, default);

        Assert.True(result.Manifest.IsConsistent);
        Assert.Equal(saved, string.Join(' ', result.Manifest.Topics.Select(static one => one.Name).Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Only_a_principal_from_which_groups_and_topics_can_be_hidden_is_told_so()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options
            .User("admin", "secret").User("reader", "secret").Topic("orders")
            .Acl(new(new AclResource(AclResourceType.Topic, "orders"), "User:reader", AclOperation.All))
            .Acl(new(AclResource.Cluster, "User:admin", AclOperation.All)));

        Assert.Equal(["Groups", "Topics"], await HiddenFrom("reader"));
        Assert.Empty(await HiddenFrom("admin"));

        async Task<string[]> HiddenFrom(string user)
        {
            using var client = new BatchClient(new() { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf(user) });
            var manifest = await new ClusterCapture(client, new QuietProgress())
                .AddToAsync(new("", 1, default, []), null, [], false, default);
            return [.. manifest.Omissions!.Where(static one => one.Contains("if there are any")).Select(static one => one.Split(' ')[0])];
        }
    }

    [Fact]
    public void A_copied_mirror_that_missed_tombstones_is_named()
    {
        MirrorPartitionDescription[] partitions = [new(0, 1), new(1, 1) { MissedFromOffset = 0 }];
        var link = new ClusterLinkDescription("dr", "", "", false, new Dictionary<string, string?>(),
            [Mirror("stale", partitions), Mirror("intact", partitions[..1]), Mirror("skipped", partitions)], []);

        var omissions = ClusterCapture.NameMissedTombstones(link, ["stale", "intact"]);

        Assert.Matches(@"^Topic stale .* partition\(s\) 1\.", Assert.Single(omissions));

        static MirrorTopicDescription Mirror(string name, MirrorPartitionDescription[] partitions) =>
            new(name, name, Guid.Empty, MirrorStateNames.Mirroring, partitions);
    }

    [Fact]
    public async Task Share_state_is_read_from_a_broker_that_requires_a_leader_epoch()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options
            .Topic("orders").Config("share.coordinator.state.topic.num.partitions", "1"));
        await Produce(kafka, "orders", "a", "b");
        var id = new TopicIdPartition(new TopicId((await kafka.Admin.DescribeTopicsAsync(["orders"]))[0].TopicId), 0);
        var starts = new Dictionary<TopicPartition, long> { [new("orders", 0)] = 0 };
        (await kafka.Admin.ShareGroups.AlterOffsetsAsync("workers", starts))[0].ThrowIfFailed();
        DeliveredRecords[] states = [new(1, 1, DeliveryState: 2, DeliveryCount: 1)];
        await kafka.Admin.ShareGroups.WriteStateAsync("workers", id, states, default);
        await using var admin = new KafkaAdmin(new() { BootstrapServers = kafka.BootstrapServers, Connect = ForeignClient.ConnectAsync });

        Assert.Equal(ErrorCode.InvalidRequest, (await admin.ShareGroups.DescribeStateAsync("workers", id, -1, default)).Error);
        Assert.Equal(states, Assert.Single(await admin.ShareGroups.DescribeStatesAsync("workers", [id])).Records);
    }

    private static void AddPartition(TestKafka kafka, int count) => Task.Run(async () =>
    {
        (await kafka.Admin.CreatePartitionsAsync([new("orders", count)]))[0].ThrowIfFailed();
        await Eventually.Holds(async () => (await kafka.Admin.DescribeTopicsAsync(["orders"]))[0].Partitions.Count == count);
    }).GetAwaiter().GetResult();

    /// <summary>Changes the client's software name, so that the broker validates leader epochs as Apache Kafka does.</summary>
    private sealed class ForeignClient(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        public static async ValueTask<Stream> ConnectAsync(string host, int port, CancellationToken cancellation)
        {
            var connected = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await connected.ConnectAsync(host, port, cancellation);
            return new ForeignClient(connected);
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var bytes = buffer.ToArray();
            if (bytes.AsSpan().LastIndexOf("actorbroker-client"u8) is >= 0 and var index)
            {
                bytes[index] = (byte)'x';
            }

            return base.WriteAsync(bytes, cancellationToken);
        }
    }
}
