using System.Text.Json;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;
using ActorBroker.Tests.Requests;
using ActorBroker.Tests.Transactions;

namespace ActorBroker.Tests.Cli;

/// <summary>The command transactions against a node in this process.</summary>
public sealed class TransactionCommandsTests : IAsyncLifetime
{
    /// <summary>Without verification a producer of former times can open what no coordinator knows of.</summary>
    private readonly RunningNode node = new() { Settings = ["transaction.partition.verification.enable=false"] };

    public Task InitializeAsync() => node.InitializeAsync();

    public Task DisposeAsync() => node.DisposeAsync();

    [Fact]
    public async Task An_open_transaction_is_listed_and_described()
    {
        await node.Run("", "topics", "--create", "--topic", "orders");
        using var producer = await TransactionalClient.Connect("pay", node.Address);
        await producer.Init();
        using var idle = await TransactionalClient.Connect("idle", node.Address);
        await idle.Init();
        await Write("pay", producer.ProducerId, producer.Epoch, version: 12);

        Assert.Matches(
            $"^TRANSACTIONAL-ID  COORDINATOR  PRODUCER-ID  STATE\nidle +1 +{idle.ProducerId}  Empty\npay +1 +{producer.ProducerId}  Ongoing\n$", (await Run("--list")).Out);
        Assert.Equal(["pay"], await Listed("--state", "Ongoing"));
        Assert.Equal(["idle"], await Listed("--producer-id", $"{idle.ProducerId}"));
        Assert.Equal(["idle"], await Listed("--transactional-id-pattern", "i.*"));
        Assert.Empty(await Listed("--duration-filter", "3600000"));
        Assert.Equal(new CommandRun(2, "", "actorbroker: Unknown transaction state: Odd\n"), await Run("--list", "--state", "Odd,Empty"));

        Assert.Matches($@"\npay +1 +{producer.ProducerId} +{producer.Epoch}  Ongoing +60000  20[0-9T:.-]+Z +[0-9]+  orders-0\n$", (await Run("--describe", "--transactional-id", "pay")).Out);
        Assert.Matches(@"\nidle .* Empty +60000  - +-  -\n$", (await Run("--describe", "--transactional-id", "idle")).Out);
        Assert.Equal(new CommandRun(1, "", "actorbroker: there is no transactional id 'nobody'.\n"), await Run("--describe", "--transactional-id", "nobody"));

        Assert.Matches($@"\n +{producer.ProducerId} +{producer.Epoch} +- +0  2023-11-14T22:13:20.000Z +0\n$", (await Run("--describe-producers", "--topic", "orders", "--partition", "0")).Out);
        Assert.Equal(new CommandRun(1, "", "actorbroker: there is no partition orders-7.\n"), await Run("--describe-producers", "--topic", "orders", "--partition", "7"));
        Assert.Equal("[]\n", (await Run("--find-hanging", "--json")).Out);

        async Task<IEnumerable<string?>> Listed(params string[] filter)
        {
            using var json = JsonDocument.Parse((await Run(["--list", "--json", .. filter])).Out);
            return [.. json.RootElement.EnumerateArray().Select(one => one.GetProperty("transactionalId").GetString())];
        }
    }

    [Fact]
    public async Task A_transaction_that_no_coordinator_ends_is_found_and_aborted()
    {
        await node.Run("", "topics", "--create", "--topic", "orders");
        await node.Run("a\nb\n", "produce", "--topic", "orders", "--timeout", "0");
        await Write("ghost", producerId: 77, epoch: 3, version: 10);

        const string Found = "TOPIC   PARTITION  PRODUCER-ID  PRODUCER-EPOCH  COORDINATOR-EPOCH  START-OFFSET  LAST-TIMESTAMP\n"
            + "orders          0           77               3                  -             2  2023-11-14T22:13:20.000Z\n";
        Assert.Equal(new CommandRun(0, Found, ""), await Run("--find-hanging"));
        Assert.Equal(Found, (await Run("--find-hanging", "--topic", "orders", "--partition", "0", "--broker-id", "1")).Out);
        Assert.DoesNotContain("77", (await Run("--find-hanging", "--max-transaction-timeout", "100000000")).Out);
        Assert.DoesNotContain("77", (await Run("--find-hanging", "--broker-id", "2")).Out);
        Assert.Equal(new CommandRun(1, "", "actorbroker: there is no topic 'absent'.\n"), await Run("--find-hanging", "--topic", "absent"));

        Assert.Equal(new CommandRun(1, "", "actorbroker: no open transaction starts at offset 1 of orders-0.\n"), await Abort(1));
        Assert.Equal(new CommandRun(0, "Aborted the transaction of producer 77 at offset 2 of orders-0.\n", ""), await Abort(2));
        Assert.DoesNotContain("77", (await Run("--find-hanging")).Out);
        Assert.Equal([77L], (await TransactionalClient.Markers(node.Address, "orders")).Where(marker => !marker.Marker.IsCommit).Select(marker => marker.ProducerId));

        Task<CommandRun> Abort(int offset) => Run("--abort", "--topic", "orders", "--partition", "0", "--start-offset", $"{offset}");
    }

    [Theory]
    [InlineData("exactly one of --list, --describe, --describe-producers, --find-hanging, --abort is required.")]
    [InlineData("--transactional-id is required.", "--describe")]
    [InlineData("--topic is required.", "--describe-producers", "--partition", "0")]
    [InlineData("--partition is required.", "--describe-producers", "--topic", "orders")]
    [InlineData("--partition needs --topic.", "--find-hanging", "--partition", "0")]
    [InlineData("--start-offset is required, or --producer-id, "
        + "--producer-epoch and --coordinator-epoch.", "--abort", "--topic", "orders", "--partition", "0")]
    public async Task What_an_action_lacks_is_named(string complaint, params string[] arguments) =>
        Assert.Equal(new CommandRun(2, "", $"actorbroker: {complaint}\n"), await Run(arguments));

    private Task<CommandRun> Run(params string[] arguments) => node.Run("", ["transactions", .. arguments]);

    /// <summary>Opens a transaction in the topic's only partition with its first record.</summary>
    private async Task Write(string transactionalId, long producerId, short epoch, short version)
    {
        using var client = await WireClient.Connect(node.Address);
        var request = WireClient.ProduceRequest("orders", WireClient.Batch(new BatchProperties { ProducerId = producerId, ProducerEpoch = epoch, BaseSequence = 0, IsTransactional = true }, "v"));
        request.TransactionalId = transactionalId;
        await Eventually.Holds(async () =>
        {
            var error = (await client.Call<ProduceResponse>(request, version)).Responses[0].PartitionResponses[0].ErrorCode;
            Assert.Contains(error, new[] { ErrorCode.None, ErrorCode.NotEnoughReplicas });
            return error == ErrorCode.None;
        });
    }
}
