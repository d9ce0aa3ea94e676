using System.CommandLine;
using System.Globalization;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Diagnosis;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Transactions;

/// <summary><c>transactions</c>, with the options of kafka-transactions.</summary>
internal sealed class TransactionsCommand(CommandContext context)
{
    private const int DefaultMaxTimeoutMinutes = 15;

    private readonly ClusterAccess access = new();
    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<bool> list = CommonOptions.Flag("--list", "List transactional ids.");
    private readonly Option<bool> describe = CommonOptions.Flag(
        "--describe", "Show the state of a transactional id, and the partitions of its transaction.");
    private readonly Option<bool> describeProducers = CommonOptions.Flag(
        "--describe-producers", "Show a partition's active producers and the start offsets of their open transactions.");
    private readonly Option<bool> findHanging = CommonOptions.Flag(
        "--find-hanging", "Find transactions that are open in a partition but that no coordinator will complete.");
    private readonly Option<bool> abort = CommonOptions.Flag("--abort", "Abort a hanging transaction in a partition.");
    private readonly Option<string?> state = CommonOptions.Text("--state", "states", "With --list: only transactional ids in these states.");
    private readonly Option<long[]> producerId = new("--producer-id")
    {
        Description = "With --list: filter by producer id; can be repeated. With --abort: the transaction's producer, instead of "
            + "--start-offset.",
        HelpName = "n",
        DefaultValueFactory = _ => [],
    };
    private readonly Option<long?> duration = CommonOptions.LongNumber(
        "--duration-filter", "ms", "With --list: only transactions that have been open for longer than this.").AsDuration();
    private readonly Option<string?> pattern = CommonOptions.Text(
        "--transactional-id-pattern", "regex", "With --list: only transactional ids that fully match this pattern.");
    private readonly Option<string?> transactionalId = CommonOptions.Text("--transactional-id", "id", "With --describe: the transactional id.");
    private readonly Option<string?> topic = CommonOptions.Text(
        "--topic", "topic", "The topic. By default, --find-hanging searches all topics.");
    private readonly Option<int?> partition = CommonOptions.Number(
        "--partition", "The partition. By default, --find-hanging searches all partitions of the topic.");
    private readonly Option<int?> brokerId = CommonOptions.Number(
        "--broker-id",
        "With --describe-producers: query this broker's replica instead of the leader. With --find-hanging: only partitions that "
        + "this broker leads.");
    private readonly Option<int?> maxTimeout = CommonOptions.Number(
        "--max-transaction-timeout",
        "With --find-hanging: the maximum transaction timeout, in minutes. Producers that wrote more recently are skipped. "
        + $"Default: {DefaultMaxTimeoutMinutes}.");
    private readonly Option<long?> startOffset = CommonOptions.LongNumber(
        "--start-offset", "n", "With --abort: the start offset of the transaction.");
    private readonly Option<int?> producerEpoch = CommonOptions.Number(
        "--producer-epoch", "With --abort and --producer-id: the producer epoch.");
    private readonly Option<int?> coordinatorEpoch = CommonOptions.Number(
        "--coordinator-epoch", "With --abort and --producer-id: the coordinator epoch to write in the abort marker.");

    public static Command Build(CommandContext context)
    {
        var self = new TransactionsCommand(context);
        var command = new Command("transactions", "List and describe transactions, and find and abort hanging transactions.")
        {
            self.list, self.describe, self.describeProducers, self.findHanging, self.abort, self.state, self.producerId, self.duration, self.pattern, self.transactionalId,
            self.topic, self.partition, self.brokerId, self.maxTimeout, self.startOffset, self.producerEpoch, self.coordinatorEpoch, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var action = CommonOptions.Single(arguments, list, describe, describeProducers, findHanging, abort);
        await using var admin = access.Admin(arguments);
        await (action == list ? ListAsync(admin, arguments, cancellation)
            : action == describe ? DescribeAsync(admin, arguments, cancellation)
            : action == describeProducers ? DescribeProducersAsync(admin, arguments, cancellation)
            : action == findHanging ? FindHangingAsync(admin, arguments, cancellation)
            : AbortAsync(admin, arguments, cancellation));
        return ExitCode.Ok;
    }

    private async Task ListAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var filter = new TransactionFilter
        {
            States = (arguments.GetValue(state) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
            ProducerIds = arguments.GetRequiredValue(producerId),
            DurationMs = arguments.GetValue(duration) ?? -1,
            TransactionalIdPattern = arguments.GetValue(pattern),
        };
        var found = await admin.Transactions.ListAsync(filter, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(found);
        }
        else
        {
            context.Table(
                ["TRANSACTIONAL-ID", "#COORDINATOR", "#PRODUCER-ID", "STATE"], found.Select(one => (string[])[one.TransactionalId, Text(one.Coordinator), Text(one.ProducerId), one.State]));
        }
    }

    private async Task DescribeAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var id = CommonOptions.Required(arguments, transactionalId);
        var found = await admin.Transactions.DescribeAsync(id, cancellation);
        if (found.Error != ErrorCode.None)
        {
            throw found.Error == ErrorCode.TransactionalIdNotFound ? new CommandException($"there is no transactional id '{id}'.") : new KafkaException(found.Error);
        }

        long? durationMs = found.StartTimeMs < 0 ? null : Math.Max(0, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - found.StartTimeMs);
        if (arguments.GetValue(json))
        {
            context.Json(new
            {
                found.TransactionalId, found.Coordinator, found.ProducerId, found.ProducerEpoch, found.State, found.TimeoutMs,
                StartTimeMs = OrNull(found.StartTimeMs), DurationMs = durationMs, Partitions = found.Partitions.Select(one => new { one.Topic, one.Partition }),
            });
            return;
        }

        context.Table(
            ["TRANSACTIONAL-ID", "#COORDINATOR", "#PRODUCER-ID", "#PRODUCER-EPOCH", "STATE", "#TIMEOUT-MS", "START-TIME", "#DURATION-MS", "PARTITIONS"],
            [[
                found.TransactionalId, Text(found.Coordinator), Text(found.ProducerId), Text(found.ProducerEpoch), found.State, Text(found.TimeoutMs), Time(found.StartTimeMs), Text(durationMs),
                found.Partitions.Count == 0 ? "-" : string.Join(',', found.Partitions),
            ]]);
    }

    private async Task DescribeProducersAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var asked = await PartitionAsync(admin, arguments, cancellation);
        var producers = await ProducersAsync(admin, asked, arguments.GetValue(brokerId), cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(producers.Select(one => new
            {
                one.ProducerId, one.ProducerEpoch, CoordinatorEpoch = OrNull(one.CoordinatorEpoch), LastSequence = OrNull(one.LastSequence), LastTimestampMs = OrNull(one.LastTimestampMs),
                TransactionStartOffset = OrNull(one.TransactionStartOffset),
            }));
            return;
        }

        context.Table(
            ["#PRODUCER-ID", "#PRODUCER-EPOCH", "#COORDINATOR-EPOCH", "#LAST-SEQUENCE", "LAST-TIMESTAMP", "#TRANSACTION-START-OFFSET"],
            producers.Select(one => (string[])
            [
                Text(one.ProducerId), Text(one.ProducerEpoch), Known(one.CoordinatorEpoch), Known(one.LastSequence), Time(one.LastTimestampMs), Known(one.TransactionStartOffset),
            ]));
    }

    private async Task FindHangingAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(partition) is not null && arguments.GetValue(topic) is null)
        {
            throw CommandException.Usage("--partition needs --topic.");
        }

        var search = new HangingTransactionSearch(
            admin, TimeSpan.FromMinutes(arguments.GetValue(maxTimeout) ?? DefaultMaxTimeoutMinutes), TimeProvider.System);
        var led = await SearchedPartitionsAsync(
            admin, arguments.GetValue(topic), arguments.GetValue(partition), arguments.GetValue(brokerId), cancellation);
        foreach (var absent in led.WithoutLeader)
        {
            context.Error.WriteLine($"Warning: {absent} has no leader and is not searched.");
        }

        var found = await search.RunAsync(led.Partitions, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(found.Select(one => new
            {
                one.Partition.Topic, one.Partition.Partition, one.Producer.ProducerId, one.Producer.ProducerEpoch, CoordinatorEpoch = OrNull(one.Producer.CoordinatorEpoch),
                StartOffset = one.Producer.TransactionStartOffset, LastTimestampMs = OrNull(one.Producer.LastTimestampMs),
            }));
            return;
        }

        context.Table(
            ["TOPIC", "#PARTITION", "#PRODUCER-ID", "#PRODUCER-EPOCH", "#COORDINATOR-EPOCH", "#START-OFFSET", "LAST-TIMESTAMP"],
            found.Select(one => (string[])
            [
                one.Partition.Topic, Text(one.Partition.Partition), Text(one.Producer.ProducerId), Text(one.Producer.ProducerEpoch), Known(one.Producer.CoordinatorEpoch),
                Text(one.Producer.TransactionStartOffset), Time(one.Producer.LastTimestampMs),
            ]));
    }

    private async Task AbortAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        ActiveProducer? described = arguments.GetRequiredValue(producerId) is [var id] && arguments.GetValue(producerEpoch) is { } epoch && arguments.GetValue(coordinatorEpoch) is { } ended
            ? new ActiveProducer(id, epoch, -1, -1, ended, -1) : null;
        if (described is null && arguments.GetValue(startOffset) is null)
        {
            throw CommandException.Usage("--start-offset is required, or --producer-id, --producer-epoch and --coordinator-epoch.");
        }

        var where = await PartitionAsync(admin, arguments, cancellation);
        var producer = described ?? (await ProducersAsync(admin, where, null, cancellation)).FirstOrDefault(one => one.TransactionStartOffset == arguments.GetValue(startOffset))
            ?? throw new CommandException($"no open transaction starts at offset {arguments.GetValue(startOffset)} of {where}.");
        await admin.Transactions.AbortAsync(where, producer, cancellation);
        if (arguments.GetValue(json))
        {
            context.Json(new { where.Topic, where.Partition, StartOffset = OrNull(producer.TransactionStartOffset), producer.ProducerId, producer.ProducerEpoch });
        }
        else
        {
            context.Line($"Aborted the transaction of producer {producer.ProducerId} {(producer.TransactionStartOffset < 0 ? "in" : $"at offset {producer.TransactionStartOffset} of")} {where}.");
        }
    }

    /// <summary>The partition that the command line names, if there is one: clients would wait for it to come.</summary>
    private async Task<TopicPartition> PartitionAsync(KafkaAdmin admin, ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        var wanted = new TopicPartition(name, arguments.GetValue(partition) ?? throw CommandException.Usage("--partition is required."));
        var described = (await admin.DescribeTopicsAsync([name], cancellation)).Single();
        return described.Partitions.Any(one => one.Partition == wanted.Partition) ? wanted : throw new CommandException($"there is no partition {wanted}.");
    }

    private static async Task<IReadOnlyList<ActiveProducer>> ProducersAsync(KafkaAdmin admin, TopicPartition partition, int? broker, CancellationToken cancellation)
    {
        var answer = (await admin.Transactions.DescribeProducersAsync([partition], broker, cancellation)).Single();
        return answer.Error == ErrorCode.None ? answer.Producers : throw new KafkaException(answer.Error, answer.Message);
    }

    private static string Text(long? number) => number?.ToString(CultureInfo.InvariantCulture) ?? "-";

    /// <summary>What the protocol says as -1.</summary>
    private static long? OrNull(long number) => number < 0 ? null : number;

    private static string Known(long number) => Text(OrNull(number));

    private static string Time(long milliseconds) => milliseconds < 0 ? "-" : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);

    /// <summary>The partitions to search, internal ones too, apart from those that nobody can be asked about.</summary>
    private static async Task<(List<TopicPartition> Partitions, List<TopicPartition> WithoutLeader)> SearchedPartitionsAsync(
        KafkaAdmin admin, string? topic, int? partition, int? leader, CancellationToken cancellation)
    {
        var topics = topic is null ? await admin.ListTopicsAsync(includeInternal: true, cancellation) : await admin.DescribeTopicsAsync([topic], cancellation);
        var found = topics.SelectMany(one => one.Partitions.Where(each => partition is null || each.Partition == partition).Select(each => (Name: new TopicPartition(one.Name, each.Partition), each.Leader))).ToList();
        if (topic is not null && found.Count == 0)
        {
            throw new CommandException(partition is { } number ? $"there is no partition {new TopicPartition(topic, number)}." : $"there is no topic '{topic}'.");
        }

        return ([.. found.Where(one => one.Leader >= 0 && (leader is null || one.Leader == leader)).Select(one => one.Name)], [.. found.Where(one => one.Leader < 0).Select(one => one.Name)]);
    }
}
