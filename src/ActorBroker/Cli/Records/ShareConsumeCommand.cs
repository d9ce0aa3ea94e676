using System.CommandLine;
using ActorBroker.Cli.Options;
using ActorBroker.Client;

namespace ActorBroker.Cli.Records;

/// <summary><c>share-consume</c>, with the options of kafka-console-share-consumer.</summary>
internal sealed class ShareConsumeCommand(CommandContext context)
{
    private readonly ClusterAccess access = ClusterAccess.ForRecords(["--consumer-config"], "--consumer-property");
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Prints each record as a line of JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<string?> group = CommonOptions.Text("--group", "group", "The share group; console-share-consumer unless given.");
    private readonly Option<long?> maxMessages = CommonOptions.LongNumber("--max-messages", "n", "Ends after so many records.");
    private readonly Option<long?> timeout = CommonOptions.LongNumber("--timeout-ms", "ms", "Ends when no record came for so long.");
    private readonly Option<bool> release = CommonOptions.Flag("--release", "Gives each record back, so that others may have it.");
    private readonly Option<bool> reject = CommonOptions.Flag("--reject", "Rejects each record, so that nobody gets it again.");
    private readonly Option<string[]> properties = CommonOptions.Texts(["--formatter-property", "--property"], "key=value", $"What is printed of a record: {string.Join(", ", RecordFormat.Properties)}.");
    private readonly Option<string?> formatterConfig = CommonOptions.Text("--formatter-config", "file", "A file with such properties; --formatter-property counts more.");
    private readonly Option<string?> keyDeserializer = ConsoleDeserializer.KeyOption();
    private readonly Option<string?> valueDeserializer = ConsoleDeserializer.ValueOption();

    public static Command Build(CommandContext context)
    {
        var self = new ShareConsumeCommand(context);
        var command = new Command("share-consume", "Prints the records that a share group gives to this member.")
        {
            self.topic, self.group, self.maxMessages, self.timeout, self.release, self.reject, self.properties, self.formatterConfig,
            self.keyDeserializer, self.valueDeserializer, self.access, self.json,
        };
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var name = CommonOptions.Required(arguments, topic);
        AcknowledgeType? said = arguments.GetValue(reject) ? AcknowledgeType.Reject : arguments.GetValue(release) ? AcknowledgeType.Release : null;
        if (arguments.GetValue(reject) && arguments.GetValue(release))
        {
            throw CommandException.Usage("--release and --reject exclude each other.");
        }

        var format = new RecordFormat(ConsoleProperties.Read(arguments, formatterConfig, properties, RecordFormat.Properties)
            .WithDefault("key.deserializer", arguments.GetValue(keyDeserializer))
            .WithDefault("value.deserializer", arguments.GetValue(valueDeserializer)));
        var options = access.Settings(arguments).With("group.id", arguments.GetValue(group)).Otherwise("group.id", "console-share-consumer")
            .ShareConsumer(said is null ? ShareAcknowledgementMode.Implicit : ShareAcknowledgementMode.Explicit);
        await using var consumer = new KafkaShareConsumer(options);
        await consumer.SubscribeAsync(name);
        var printer = new RecordPrinter(context, arguments.GetValue(json) ? null : format)
        {
            MaxRecords = arguments.GetValue(maxMessages),
            PatienceMs = arguments.GetValue(timeout),
            AfterEach = said is { } type ? record => consumer.AcknowledgeAsync(record, type, CancellationToken.None) : null,
        };
        await printer.RunAsync(consumer, cancellation);
        return ExitCode.Ok;
    }
}
