using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Cli.Records;

/// <summary><c>consume</c>, with the options of kafka-console-consumer: one line for each record.</summary>
internal sealed class ConsumeCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer.config"], "--consumer-property");
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Prints each record as a line of JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> include = CommonOptions.Text("--include", "regex", "Topics by a regular expression, instead of --topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group", "group", "Consumes as a member of this group and commits. Without it, by itself and without committing.");
    private readonly Option<bool> fromBeginning = CommonOptions.Flag("--from-beginning", "Starts at the first record where the group has no offset yet.");
    private readonly Option<int?> partition = CommonOptions.Number("--partition", "Only this partition.");
    private readonly Option<string?> offset = CommonOptions.Text("--offset", "offset|earliest|latest", "Where to start, with --partition; latest.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber("--max-messages", "n", "Ends after so many records.");
    private readonly Option<long?> timeout = CommonOptions.LongNumber("--timeout-ms", "ms", "Ends when no record came for so long.");
    private readonly Option<string?> isolation = CommonOptions.Text("--isolation-level", "level", "read_committed or read_uncommitted, the default.");
    private readonly Option<string[]> properties = CommonOptions.Texts(["--formatter-property", "--property"], "key=value", $"What is printed of a record: {string.Join(", ", RecordFormat.Properties)}.");
    private readonly Option<string?> formatterConfig = CommonOptions.Text("--formatter-config", "file", "A file with such properties; --formatter-property counts more.");
    private readonly Option<string?> keyDeserializer = ConsoleDeserializer.KeyOption();
    private readonly Option<string?> valueDeserializer = ConsoleDeserializer.ValueOption();

    public static Command Build(CommandContext context)
    {
        var self = new ConsumeCommand(context);
        var command = new Command("consume", "Prints the records of topics as they come.")
        {
            self.topic, self.include, self.group, self.fromBeginning, self.partition, self.offset, self.maxMessages, self.timeout, self.isolation, self.properties, self.formatterConfig,
            self.keyDeserializer, self.valueDeserializer, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(topic) is null == arguments.GetValue(include) is null)
        {
            throw CommandException.Usage("exactly one of --topic and --include is needed.");
        }

        if (arguments.GetValue(offset) is not null && arguments.GetValue(partition) is null)
        {
            throw CommandException.Usage("--offset needs --partition.");
        }

        if (arguments.GetValue(fromBeginning) && arguments.GetValue(offset) is not null)
        {
            throw CommandException.Usage("--from-beginning and --offset exclude each other.");
        }

        if (arguments.GetValue(partition) is not null && arguments.GetValue(group) is not null)
        {
            throw CommandException.Usage("--partition and --group exclude each other: a group shares out the partitions itself.");
        }

        var format = new RecordFormat(ConsoleProperties.Read(arguments, formatterConfig, properties, RecordFormat.Properties)
            .WithDefault("key.deserializer", arguments.GetValue(keyDeserializer))
            .WithDefault("value.deserializer", arguments.GetValue(valueDeserializer)));
        await using var consumer = new KafkaConsumer(Options(arguments));
        await StartAsync(consumer, arguments, cancellation);
        await new RecordPrinter(context, arguments.GetValue(json) ? null : format) { MaxRecords = arguments.GetValue(maxMessages), PatienceMs = arguments.GetValue(timeout) }.RunAsync(consumer, cancellation);
        return ExitCode.Ok;
    }

    private ConsumerOptions Options(ParseResult arguments) => access.Settings(arguments)
        .With("group.id", arguments.GetValue(group))
        .With("auto.offset.reset", arguments.GetValue(fromBeginning) || arguments.GetValue(offset) == "earliest" ? "earliest" : null)
        .With("isolation.level", arguments.GetValue(isolation))
        .Consumer();

    private async Task StartAsync(KafkaConsumer consumer, ParseResult arguments, CancellationToken cancellation)
    {
        var topics = arguments.GetValue(topic) is { } one ? [one] : await MatchingAsync(arguments, cancellation);
        if (arguments.GetValue(group) is not null)
        {
            await consumer.SubscribeAsync(topics);
            return;
        }

        if (arguments.GetValue(partition) is { } number)
        {
            var assigned = new TopicPartition(topics[0], number);
            if (arguments.GetValue(offset) is { } start && start is not ("earliest" or "latest"))
            {
                if (!long.TryParse(start, NumberStyles.None, CultureInfo.InvariantCulture, out var position))
                {
                    throw CommandException.Usage($"--offset: expected a number, earliest or latest, found \"{start}\".");
                }

                consumer.Assign(new Dictionary<TopicPartition, long> { [assigned] = position });
                return;
            }

            consumer.Assign([assigned]);
            return;
        }

        var partitions = new List<TopicPartition>();
        foreach (var name in topics)
        {
            partitions.AddRange((await consumer.PartitionsOfAsync(name, cancellation)).Select(found => new TopicPartition(name, found.Partition)));
        }

        consumer.Assign(partitions);
    }

    private async Task<string[]> MatchingAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var pattern = arguments.GetValue(include)!;
        var expression = new Regex($"^(?:{pattern})$", RegexOptions.CultureInvariant, TimeSpan.FromSeconds(1));
        await using var admin = access.Admin(arguments);
        var names = (await admin.ListTopicsAsync(cancellation: cancellation)).Select(found => found.Name).Where(name => expression.IsMatch(name)).ToArray();
        return names.Length > 0 ? names : throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"no topic matches '{pattern}'");
    }
}
