using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Cli.Records;

/// <summary><c>share-consume</c>, with the options of kafka-console-share-consumer.</summary>
internal sealed class ShareConsumeCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer-config"], "--consumer-property");
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print each record as a line of JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group", "group", "The share group. Default: console-share-consumer.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber("--max-messages", "n", "Exit after this many records.");
    private readonly Option<long?> timeout = CommonOptions.LongNumber("--timeout-ms", "ms", "Exit if no record arrives within this time.")
        .AsDuration();
    private readonly Option<bool> release = CommonOptions.Flag("--release", "Release each record so that it can be delivered again.");
    private readonly Option<bool> reject = CommonOptions.Flag("--reject", "Reject each record so that it is not delivered again.");
    private readonly Option<string[]> properties = CommonOptions.Texts(
        ["--formatter-property", "--property"],
        "key=value",
        $"A property that controls how records are printed: {string.Join(", ", RecordFormat.Properties)}.");
    private readonly Option<string?> formatterConfig = CommonOptions.Text(
        "--formatter-config", "file", "A file of formatter properties. --formatter-property takes precedence.");
    private readonly Option<string?> formatter = FormatterOption.Create();
    private readonly Option<string?> keyDeserializer = ConsoleDeserializer.KeyOption();
    private readonly Option<string?> valueDeserializer = ConsoleDeserializer.ValueOption();
    private readonly SchemaOptions schemas = new(isProducer: false);
    private readonly Option<bool> rejectOnError = CommonOptions.Flag(
        "--reject-message-on-error", "Report and reject a record that cannot be decoded, instead of exiting.");

    public static Command Build(CommandContext context)
    {
        var self = new ShareConsumeCommand(context);
        var command = new Command("share-consume", "Consume records as a member of a share group and print them.")
        {
            self.topic, self.group, self.maxMessages, self.timeout, self.release, self.reject, self.properties, self.formatterConfig,
            self.formatter, self.keyDeserializer, self.valueDeserializer, self.rejectOnError, self.access, self.json,
        };
        self.schemas.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        AcknowledgeType? said = arguments.GetValue(reject) ? AcknowledgeType.Reject : arguments.GetValue(release) ? AcknowledgeType.Release : null;
        if (arguments.GetValue(reject) && arguments.GetValue(release))
        {
            throw CommandException.Usage("--release and --reject cannot be used together.");
        }

        FormatterOption.Check(arguments.GetValue(formatter));
        var printing = ConsoleProperties.Read(arguments, formatterConfig, properties, RecordFormat.Properties)
            .WithDefault("key.deserializer", arguments.GetValue(keyDeserializer))
            .WithDefault("value.deserializer", arguments.GetValue(valueDeserializer));
        var format = new RecordFormat(printing);
        using var decoder = await schemas.CreateDecoderAsync(
            context, arguments, access.Settings(arguments), printing, arguments.GetValue(json), cancellation);

        // Implicit acknowledgement would also accept a record that could not be printed.
        said ??= decoder is not null || format.HasDeserializer ? AcknowledgeType.Accept : null;
        var options = access.Settings(arguments).With("group.id", arguments.GetValue(group)).Otherwise("group.id", "console-share-consumer")
            .Otherwise(TopicWait.CreateProperty, "false")
            .ShareConsumer(said is null ? ShareAcknowledgementMode.Implicit : ShareAcknowledgementMode.Explicit);
        if (await TopicWait.WaitAsync(context, access.Settings(arguments), name, arguments.GetValue(timeout), cancellation))
        {
            await StartAtFirstRecordAsync(access.Settings(arguments).Admin(), options.GroupId, name, cancellation);
        }

        await using var consumer = new KafkaShareConsumer(options);
        await consumer.SubscribeAsync(name);
        var printer = new RecordPrinter(context, arguments.GetValue(json) ? null : format)
        {
            MaxRecords = arguments.GetValue(maxMessages),
            PatienceMs = arguments.GetValue(timeout),
            Decoder = decoder,
            AfterEach = said is { } type ? Acknowledge(type) : null,
            Skip = arguments.GetValue(rejectOnError) ? Acknowledge(AcknowledgeType.Reject) : null,
            Unread = said is null ? null : Acknowledge(AcknowledgeType.Release),
        };
        await printer.RunAsync(consumer, cancellation);
        return ExitCode.Ok;

        Func<ConsumeResult, Task> Acknowledge(AcknowledgeType how) =>
            record => consumer.AcknowledgeAsync(record, how, CancellationToken.None);
    }

    /// <summary>All records of a new topic were written after the command started, but a share group would start after them.</summary>
    private async Task StartAtFirstRecordAsync(ClientOptions options, string groupId, string name, CancellationToken cancellation)
    {
        await using var admin = new KafkaAdmin(options);
        try
        {
            var existing = await admin.ListShareGroupOffsetsAsync(groupId, cancellation);
            if (existing.Any(offset => offset.Partition.Topic == name && offset.StartOffset >= 0))
            {
                return;
            }

            var described = (await admin.DescribeTopicsAsync([name], cancellation))[0];
            KafkaException.ThrowIf(described.Error);
            var starts = Enumerable.Range(0, described.Partitions.Count).ToDictionary(index => new TopicPartition(name, index), _ => 0L);
            foreach (var result in await admin.ShareGroups.AlterOffsetsAsync(groupId, starts, cancellation))
            {
                result.ThrowIfFailed();
            }
        }
        catch (KafkaException error)
        {
            context.Warn($"failed to start group '{groupId}' at the first record, so share.auto.offset.reset applies: {error.Message}");
        }
    }
}
