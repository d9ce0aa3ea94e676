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
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print each record as a line of JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> include = CommonOptions.Text(
        "--include", "regex", "A regular expression that selects the topics, instead of --topic.");
    private readonly Option<string?> group = CommonOptions.Text(
        "--group", "group", "Join this consumer group and commit offsets. By default, the consumer uses no group and commits nothing.");
    private readonly Option<bool> fromBeginning = CommonOptions.Flag(
        "--from-beginning", "Start at the earliest offset if there is no committed offset.");
    private readonly Option<int?> partition = CommonOptions.Number("--partition", "Only this partition.");
    private readonly Option<string?> offset = CommonOptions.Text(
        "--offset", "offset|earliest|latest", "With --partition: the offset to start from. Default: latest.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber("--max-messages", "n", "Exit after this many records.");
    private readonly Option<long?> timeout = CommonOptions.LongNumber("--timeout-ms", "ms", "Exit if no record arrives within this time.")
        .AsDuration();
    private readonly Option<string?> isolation = CommonOptions.Text(
        "--isolation-level", "level", "read_committed or read_uncommitted. Default: read_uncommitted.");
    private readonly Option<string[]> properties = CommonOptions.Texts(
        ["--formatter-property", "--property"],
        "key=value",
        $"A property that controls how records are printed: {string.Join(", ", RecordFormat.Properties)}.");
    private readonly Option<string?> formatterConfig = CommonOptions.Text(
        "--formatter-config", "file", "A file of formatter properties. --formatter-property takes precedence.");
    private readonly Option<string?> formatter = CommonOptions.Text(
        "--formatter", "class", $"Kafka's DefaultMessageFormatter, or {OffsetCommitFormat.ClassName} for committed offsets.");
    private readonly Option<string?> keyDeserializer = ConsoleDeserializer.KeyOption();
    private readonly Option<string?> valueDeserializer = ConsoleDeserializer.ValueOption();
    private readonly RangeOptions ranges = new();
    private readonly SearchOptions searches = new();
    private readonly SchemaOptions schemas = new(isProducer: false);
    private readonly Option<bool> skipOnError = CommonOptions.Flag(
        "--skip-message-on-error", "Report and skip a record that cannot be decoded, instead of exiting.");

    public static Command Build(CommandContext context)
    {
        var self = new ConsumeCommand(context);
        var command = new Command("consume", "Consume records from topics and print them.");
        Option[] options =
        [
            self.topic, self.include, self.group, self.fromBeginning, .. self.ranges.All, self.partition, self.offset, self.maxMessages,
            self.timeout, self.isolation, self.properties, self.formatterConfig, self.formatter, self.keyDeserializer,
            self.valueDeserializer, .. self.searches.All, self.skipOnError, self.json,
        ];
        Array.ForEach(options, command.Add);
        command.Add(self.access);
        self.maxMessages.Aliases.Add("-n");
        self.schemas.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        if (arguments.GetValue(topic) is null == arguments.GetValue(include) is null)
        {
            throw CommandException.Usage("exactly one of --topic and --include is required.");
        }

        if (arguments.GetValue(offset) is not null && arguments.GetValue(partition) is null)
        {
            throw CommandException.Usage("--offset needs --partition.");
        }

        if (arguments.GetValue(fromBeginning) && arguments.GetValue(offset) is not null)
        {
            throw CommandException.Usage("--from-beginning and --offset cannot be used together.");
        }

        if (arguments.GetValue(partition) is not null && arguments.GetValue(group) is not null)
        {
            throw CommandException.Usage("--partition and --group cannot be used together: a group assigns partitions automatically.");
        }

        var search = searches.Read(context, arguments);
        if (search is not null && arguments.GetValue(group) is not null)
        {
            throw CommandException.Usage("a search cannot be used with --group, which would commit the records that it skips.");
        }

        var range = ranges.Read(arguments, isSearch: search is not null, group, fromBeginning, offset);
        var commits = OffsetCommitFormat.Find(arguments.GetValue(formatter), arguments.GetValue(json));
        FormatterOption.Check(commits is null ? arguments.GetValue(formatter) : null);
        var printing = ConsoleProperties.Read(arguments, formatterConfig, properties, RecordFormat.Properties)
            .WithDefault("key.deserializer", arguments.GetValue(keyDeserializer))
            .WithDefault("value.deserializer", arguments.GetValue(valueDeserializer));
        var format = new RecordFormat(printing);
        using var decoder = await schemas.CreateDecoderAsync(
            context, arguments, access.Settings(arguments), printing, arguments.GetValue(json), cancellation);
        var options = Options(arguments, range, isNew: false);
        var isNew = arguments.GetValue(topic) is { } name
            && await TopicWait.WaitAsync(
                context, access.Settings(arguments), name, arguments.GetValue(timeout), cancellation, mustExist: range?.Follows == false);

        // All records of a new topic were written after the command started.
        await using var consumer = new KafkaConsumer(isNew ? Options(arguments, range, isNew) : options);
        var reader = await StartAsync(consumer, arguments, range, search, cancellation);
        var printer = new RecordPrinter(context, arguments.GetValue(json) ? null : format)
        {
            MaxRecords = arguments.GetValue(maxMessages),
            PatienceMs = arguments.GetValue(timeout),
            Decoder = decoder,
            Commits = commits,
            Range = reader,
            Search = search,
            Skip = arguments.GetValue(skipOnError) ? static _ => Task.CompletedTask : null,
            Unread = record =>
            {
                consumer.Seek(record.Partition, record.Offset);
                return Task.CompletedTask;
            },
        };
        await printer.RunAsync(consumer, cancellation);
        return reader is { IsIncomplete: true }
            || (search is not null && range is { Follows: false } && cancellation.IsCancellationRequested)
            ? throw new CommandException("stopped before the end, so the output is incomplete.")
            : ExitCode.Ok;
    }

    private ConsumerOptions Options(ParseResult arguments, ConsumeRange? range, bool isNew) => access.Settings(arguments)
        .With("group.id", arguments.GetValue(group))
        .With(
            "auto.offset.reset", isNew || arguments.GetValue(fromBeginning) || arguments.GetValue(offset) == "earliest" ? "earliest" : null)
        .With("isolation.level", arguments.GetValue(isolation))
        .Otherwise(TopicWait.CreateProperty, "false")
        .Otherwise("auto.offset.reset", range is null || arguments.GetValue(offset) is not null ? "" : "earliest")

        // A search for the last records seeks repeatedly, and each seek waits for the fetch in flight.
        .Otherwise("fetch.max.wait.ms", range?.Last is null ? "" : "50")
        .Consumer();

    private async Task<ConsumeRangeReader?> StartAsync(
        KafkaConsumer consumer, ParseResult arguments, ConsumeRange? range, RecordSearch? search, CancellationToken cancellation)
    {
        var topics = arguments.GetValue(topic) is { } one ? [one] : await MatchingAsync(arguments, cancellation);
        var isMember = arguments.GetValue(group) is not null;
        var only = arguments.GetValue(partition) ?? (search is not null && topics is [var single]
            ? await search.LocateAsync(access.Settings(arguments).Admin(), single, cancellation)
            : null);
        var partitions = isMember && range is null ? []
            : only is { } number ? [new(topics[0], number)]
            : await PartitionsOfAsync(consumer, topics, cancellation);
        var ends = range is null ? null : await consumer.EndOffsetsAsync(partitions, cancellation);
        var reader = range is null ? null : new ConsumeRangeReader(consumer, range, ends!, isMember);
        search?.Start(await consumer.BeginningOffsetsAsync(partitions, cancellation), ends!);
        if (isMember)
        {
            await consumer.SubscribeAsync(topics, reader?.Bounded, cancellation);
        }
        else if (range is { Last: not null } or { SinceMs: not null })
        {
            await reader!.SeekAsync(cancellation);
        }
        else if (arguments.GetValue(offset) is { } start and not ("earliest" or "latest"))
        {
            consumer.Assign(long.TryParse(start, NumberStyles.None, CultureInfo.InvariantCulture, out var position)
                ? new Dictionary<TopicPartition, long> { [partitions[0]] = position }
                : throw CommandException.Usage($"--offset: expected a number, earliest or latest, found \"{start}\"."));
            if (reader?.EndOf(partitions[0]) is { } end && position > end)
            {
                context.Warn($"offset {position} is beyond the end of {partitions[0]}, which is {end}.");
            }
        }
        else
        {
            consumer.Assign(partitions);
        }

        return reader;
    }

    private static async Task<List<TopicPartition>> PartitionsOfAsync(
        KafkaConsumer consumer, string[] topics, CancellationToken cancellation)
    {
        List<TopicPartition> partitions = [];
        foreach (var name in topics)
        {
            var found = await consumer.PartitionsOfAsync(name, cancellation);
            partitions.AddRange(found.Select(one => new TopicPartition(name, one.Partition)));
        }

        return partitions;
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
