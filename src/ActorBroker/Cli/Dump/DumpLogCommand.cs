using System.CommandLine;
using ActorBroker.Cli.Options;

namespace ActorBroker.Cli.Dump;

/// <summary><c>dump-log</c>, with the options of kafka-dump-log: prints the files of a log directory, of ours or of Kafka's.</summary>
internal sealed class DumpLogCommand(CommandContext context)
{
    /// <summary>Of a log directory, beside those that end in -checkpoint.</summary>
    private static readonly string[] TextFiles = [".actorbroker_directories", ".actorbroker_origin",
        "meta.properties", "partition.metadata", "quorum-state", "broker-epoch", ".kafka_cleanshutdown", ".actorbroker_boot",
        ".actorbroker_cluster_defaults"];

    private readonly Option<bool> json = CommonOptions.Json();
    private readonly Option<string?> files = CommonOptions.Text(
        "--files", "file,file", "The files to dump. Supported extensions: .log .index .timeindex .txnindex .snapshot .checkpoint");
    private readonly Option<bool> printData = CommonOptions.Flag("--print-data-log", "Print record keys and values as well as metadata.");
    private readonly Option<bool> deepIteration = CommonOptions.Flag("--deep-iteration", "Print each record, not only each batch.");
    private readonly Option<bool> skipMetadata = CommonOptions.Flag(
        "--skip-record-metadata", "With --print-data-log: print keys and values only.");
    private readonly Option<bool> offsets = CommonOptions.Flag(
        "--offsets-decoder",
        "Decode records as __consumer_offsets data. By default, internal topics are detected from the directory name.");
    private readonly Option<bool> transactions = CommonOptions.Flag(
        "--transaction-log-decoder", "Decode records as __transaction_state data.");
    private readonly Option<bool> shareStates = CommonOptions.Flag(
        "--share-group-state-decoder", "Decode records as __share_group_state data.");
    private readonly Option<bool> metadata = CommonOptions.Flag("--cluster-metadata-decoder", "Decode records as __cluster_metadata data.");
    private readonly Option<bool> remoteSegments = CommonOptions.Flag(
        "--remote-log-metadata-decoder", "Decode records as __remote_log_metadata data.");
    private readonly Option<bool> sanityCheck = CommonOptions.Flag(
        "--index-sanity-check", "Only check that offset index entries are in increasing order.");
    private readonly Option<bool> verifyIndex = CommonOptions.Flag(
        "--verify-index-only", "Only verify offset indexes against the batches in the matching .log file.");
    private readonly Option<int?> maxMessageSize = CommonOptions.Number(
        "--max-message-size", "The maximum batch size to read, in bytes. Default: 5242880.").AsSize();
    private readonly Option<long?> maxBytes = CommonOptions.LongNumber(
        "--max-bytes", "bytes", "The maximum number of bytes to read from each .log file.").AsSize();

    public static Command Build(CommandContext context)
    {
        var self = new DumpLogCommand(context);
        var command = new Command("dump-log", "Print the contents of log segments, indexes and snapshots.")
        {
            self.files, self.printData, self.deepIteration, self.skipMetadata, self.offsets, self.transactions, self.shareStates, self.metadata, self.remoteSegments, self.sanityCheck, self.verifyIndex, self.maxMessageSize, self.maxBytes, self.json,
        };
        command.SetAction(self.Run);
        return command;
    }

    private int Run(ParseResult arguments)
    {
        var names = CommonOptions.Required(arguments, files).Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var kind = Kind(arguments);
        var settings = new DumpSettings
        {
            PrintsData = arguments.GetValue(printData) || kind is not null,
            PrintsRecords = arguments.GetValue(deepIteration) || arguments.GetValue(printData) || kind is not null,
            Kind = kind,
            SkipsMetadata = arguments.GetValue(skipMetadata),
            MaxBatchBytes = arguments.GetValue(maxMessageSize) ?? 5 * 1024 * 1024,
            MaxBytes = arguments.GetValue(maxBytes) ?? long.MaxValue,
            AsJson = arguments.GetValue(json),
        };
        var exit = ExitCode.Ok;
        foreach (var name in names)
        {
            var isChecked = Path.GetExtension(name) == ".index" && (arguments.GetValue(sanityCheck) || arguments.GetValue(verifyIndex));
            if (!(isChecked ? new IndexCheck(context, name, arguments.GetValue(verifyIndex)).Run() : DumpFile(name, settings)))
            {
                exit = ExitCode.Failed;
            }
        }

        context.EndProgress();
        return exit;
    }

    private RecordKind? Kind(ParseResult arguments)
    {
        (Option<bool> Option, RecordKind Kind)[] decoders =
        [
            (offsets, RecordKind.Groups), (transactions, RecordKind.Transactions), (shareStates, RecordKind.ShareStates), (metadata, RecordKind.Metadata), (remoteSegments, RecordKind.RemoteSegments),
        ];
        var given = Array.FindAll(decoders, decoder => arguments.GetValue(decoder.Option));
        return given.Length > 1
            ? throw CommandException.Usage(
                $"{string.Join(" and ", given.Select(static one => one.Option.Name))} cannot be "
                + "used together.") : given.Length == 1 ? given[0].Kind
            : null;
    }

    private bool DumpFile(string name, DumpSettings settings)
    {
        if (!File.Exists(name))
        {
            throw new CommandException($"{name}: there is no such file.");
        }

        if (!settings.AsJson)
        {
            context.Line($"Dumping {name}");
        }

        return Path.GetExtension(name) switch
        {
            ".log" => new LogDump(context, name, settings).Run(),
            ".index" or ".timeindex" or ".txnindex" => new IndexDump(context, name, settings).Run(),
            ".snapshot" => new ProducerSnapshotDump(context, name, settings).Run(),
            ".checkpoint" => new LogDump(context, name, settings with { Kind = RecordKind.Metadata, PrintsData = true, PrintsRecords = true }).Run(),
            _ when TextFiles.Contains(Path.GetFileName(name)) || name.EndsWith("-checkpoint", StringComparison.Ordinal) => Copy(name),
            _ => throw CommandException.Usage(
                $"{name}: unsupported file type. Expected .log .index .timeindex .txnindex .snapshot .checkpoint, or a text file "
                + "from a log directory."),
        };
    }

    private bool Copy(string name)
    {
        foreach (var line in File.ReadLines(name))
        {
            context.Line(line);
        }

        return true;
    }
}
