using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text;
using ActorBroker.Cli.Options;
using ActorBroker.Client;
using ActorBroker.Model.Text;
using ActorBroker.Platform;
using ActorBroker.Records;

namespace ActorBroker.Cli.Records;

/// <summary><c>produce</c>, with the options of kafka-console-producer: one record for each line or row of its input.</summary>
internal sealed class ProduceCommand(CommandContext context)
{
    private const int MinLineLimitBytes = 16 << 20;
    private const int ImportBatchBytes = 256 << 10;

    private static readonly string[] LineProperties =
    [
        "parse.key", "key.separator", "parse.headers", "headers.delimiter", "headers.separator", "headers.key.separator", "ignore.error",
        "null.marker",
    ];

    private static readonly string[] Properties =
    [
        .. LineProperties, "key.schema", "key.schema.file", "key.schema.id", "value.schema", "value.schema.file", "value.schema.id",
        .. SchemaOptions.ConnectionProperties,
    ];

    private readonly ClusterAccess access = ClusterAccess.ForConsoleProducer();
    private readonly Option<bool> json = CommonOptions.Flag("--json", "Print the partition and offset of each record as a line of JSON.");
    private readonly Option<string?> topic = CommonOptions.Text("--topic", "topic", "The topic.");
    private readonly Option<int?> partition = CommonOptions.Number(
        "--partition", "The partition. By default, it is chosen by key, or by the sticky partitioner for records without a key.");
    private readonly Option<string[]> properties = CommonOptions.Texts(
        ["--reader-property", "--property"],
        "key=value",
        $"A property that controls how lines are parsed: {string.Join(", ", Properties)}.");
    private readonly Option<string?> compression = new("--compression-codec", "--compression-type")
    {
        Description = "none, gzip, snappy, lz4 or zstd; gzip when given without a value.", HelpName = "codec",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string?> acks = new("--request-required-acks", "--acks")
    {
        Description = "The acknowledgements required for each record: all (-1), 1 or 0.", HelpName = "acks",
    };
    private readonly Option<int?> batchSize = new("--batch-size", "--max-partition-memory-bytes")
    {
        Description = "The batch size, in bytes. Default: 16384, or up to 262144 for the rows of a file.", HelpName = "n",
    };
    private readonly Option<long?> linger = CommonOptions.LongNumber(
        "--timeout", "ms", "The maximum time that a batch waits for more records. Default: 1000, or 0 for interactive input.").AsDuration();
    private readonly Option<long?> maxBlock = CommonOptions.LongNumber(
        "--max-block-ms", "ms", "The maximum time to wait for buffer space or metadata. Default: 60000.").AsDuration();
    private readonly Option<int?> requestTimeout = CommonOptions.Number(
        "--request-timeout-ms", "The request timeout, in milliseconds. Default: 30000.").AsDuration();
    private readonly Option<long?> maxMemory = CommonOptions.LongNumber(
        "--max-memory-bytes", "bytes", "The maximum memory for records awaiting delivery. Default: 33554432.").AsSize();
    private readonly Option<int?> retryPause = CommonOptions.Number(
        "--retry-backoff-ms", "The backoff before the first retry, in milliseconds. Default: 100.").AsDuration();
    private readonly Option<int?> metadataAge = CommonOptions.Number(
        "--metadata-expiry-ms", "The metadata refresh interval, in milliseconds. Default: 300000.").AsDuration();
    private readonly Option<int?> socketBuffer = CommonOptions.Number(
        "--socket-buffer-size", "The socket send buffer size, in bytes. Default: 131072.").AsSize();
    private readonly Option<string?> readerConfig = CommonOptions.Text(
        "--reader-config", "file", "A file of reader properties. --reader-property takes precedence.");
    private readonly Option<bool> sync = CommonOptions.Flag("--sync", "Wait for each record to be delivered before reading the next line.");
    private readonly SchemaOptions schemas = new(isProducer: true);
    private readonly FileInputOptions files = new();
    private int? importBatchBytes;

    public static Command Build(CommandContext context)
    {
        var self = new ProduceCommand(context);
        var command = new Command("produce", "Produce a record for each line of standard input, or for each row of a file.")
        {
            self.topic, self.partition, self.properties, self.readerConfig, self.compression, self.acks, self.batchSize, self.linger,
            self.maxBlock, self.requestTimeout, self.maxMemory, self.retryPause, self.metadataAge, self.socketBuffer, self.sync,
            self.access, self.json,
        };
        self.files.AddTo(command);
        self.schemas.AddTo(command);
        command.SetAction(self.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult arguments, CancellationToken cancellation)
    {
        var reading = ConsoleProperties.Read(arguments, readerConfig, properties, Properties);
        if (files.ReadsRows(arguments))
        {
            return await ImportAsync(arguments, reading, cancellation);
        }

        var name = CommonOptions.Required(arguments, topic);
        var encoder = await CreateEncoderAsync(arguments, reading, cancellation);
        var lines = new LineParser(reading.WithDefault("parse.key", SchemaOptions.IsSet(reading, "key") ? "true" : null), encoder);
        return await SendAsync(arguments, ReadLinesAsync(arguments, lines, name, cancellation), cancellation);
    }

    private async Task<SchemaLineEncoder?> CreateEncoderAsync(
        ParseResult arguments, ConsoleProperties reading, CancellationToken cancellation) => schemas.Apply(arguments, reading)
        ? await SchemaLineEncoder.CreateAsync(
            context, access.Settings(arguments), reading, CommonOptions.Required(arguments, topic), cancellation)
        : null;

    private async Task<int> ImportAsync(ParseResult arguments, ConsoleProperties reading, CancellationToken cancellation)
    {
        if (Array.Find(LineProperties, name => reading.Optional(name) is not null) is { } unused)
        {
            throw CommandException.Usage($"the property {unused} is only for --input-format lines. For a key, use --key-column.");
        }

        var (isPreview, infers) = (arguments.GetValue(files.Preview), arguments.GetValue(files.RegistersSchema));
        var name = isPreview ? "" : CommonOptions.Required(arguments, topic);

        // The format makes the registry's options valid. A preview must not register a schema.
        reading.WithDefault("value.format", infers ? "jsonschema" : null);
        if (infers && schemas.Apply(arguments, reading) && ChoosesAnotherSchema(arguments, reading))
        {
            throw CommandException.Usage("--register-schema registers a JSON Schema for the values. Remove the other formats and schemas.");
        }

        var encoder = isPreview || infers ? null : await CreateEncoderAsync(arguments, reading, cancellation);
        var producer = Options(arguments);

        // The topic's limit applies after encoding and compression, which may shrink a row.
        var limit = isPreview || encoder is not null || producer.Compression != default
            ? null
            : await ImportSizeLimit.FindAsync(access.Settings(arguments), name, cancellation);
        var maxBytes = Math.Min(producer.MaxRequestBytes, limit ?? int.MaxValue);
        using var import = new FileImport(context, files, arguments) { MaxBatchBytes = maxBytes };
        await import.CheckAsync(encoder, cancellation);
        if (isPreview)
        {
            await import.PreviewAsync(arguments.GetValue(json), cancellation);
            return ExitCode.Ok;
        }

        if (import.Survey.OldestTimestampMs is { } oldestMs)
        {
            await ImportRetention.CheckAsync(context, access.Settings(arguments), name, oldestMs, cancellation);
        }

        if (infers)
        {
            // One file's types can be narrower than the subject's, and the registry would reject them as incompatible.
            var latest = await SchemaLineEncoder.FindLatestAsync(context, access.Settings(arguments), reading, name, cancellation);
            encoder = latest is not null && await import.FitsAsync(latest, cancellation)
                ? latest
                : await CreateEncoderAsync(arguments, reading.WithDefault("value.schema", import.Schema), cancellation);
        }

        importBatchBytes = limit is null ? null : Math.Min(maxBytes, ImportBatchBytes);
        import.ShowColumns();
        var code = await SendAsync(arguments, import.ReadAsync(name, arguments.GetValue(partition), encoder, cancellation), cancellation);
        if (code == ExitCode.Ok)
        {
            var skipped = import.Survey.BadRowCount == 0 ? "" : $", and skipped {import.Survey.BadRowCount} bad row(s)";
            await context.Error.WriteLineAsync($"Produced {import.Survey.RowCount} record(s) to {name}{skipped}.", CancellationToken.None);
        }

        return code;
    }

    private static bool ChoosesAnotherSchema(ParseResult arguments, ConsoleProperties reading) => SchemaOptions.IsSet(reading, "key")
        || arguments.GetValue<string?>("--value-format")?.ToLowerInvariant() is "avro" or "protobuf"
        || (reading.Optional("value.schema") ?? reading.Optional("value.schema.file") ?? reading.Optional("value.schema.id")) is not null;

    private async IAsyncEnumerable<ProducerRecord> ReadLinesAsync(
        ParseResult arguments, LineParser lines, string name, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var stream = arguments.GetValue(files.File) is { } path and not "-" ? File.OpenRead(path) : context.OpenInput();
        var input = new InputLineReader(
            stream, Math.Max(MinLineLimitBytes, Options(arguments).MaxRequestBytes),
            "Each line is one record; raise max.request.size for longer lines.");
        var prompts = context.InputIsTerminal && arguments.GetValue(files.File) is (null or "-");
        var hint = context.InputIsTerminal || files.IsFormatGiven(arguments) || lines.SplitsLines ? null : new InputFormatHint();
        while (true)
        {
            if (prompts)
            {
                await context.Error.WriteAsync(">", CancellationToken.None);
            }

            if (await input.ReadLineAsync(cancellation) is not { } line)
            {
                yield break;
            }

            context.Warn(hint?.Observe(line));
            if (lines.Parse(line, name, arguments.GetValue(partition)) is { } record)
            {
                yield return record;
            }
        }
    }

    private async Task<int> SendAsync(ParseResult arguments, IAsyncEnumerable<ProducerRecord> records, CancellationToken cancellation)
    {
        var failures = 0;
        await using var producer = new KafkaProducer(Options(arguments));
        var rotates = access.Settings(arguments).UsesRoundRobin && arguments.GetValue(partition) is null;
        var (turn, partitionCount) = (0L, (int?)null);
        await foreach (var input in records)
        {
            var record = input;
            if (rotates)
            {
                partitionCount ??= (await producer.PartitionsOfAsync(record.Topic, cancellation)).Count;
                record = record with { Partition = (int)(turn++ % partitionCount.Value) };
            }

            if (arguments.GetValue(sync))
            {
                Report(new DeliveryReport(await producer.ProduceAsync(record, cancellation), null));
            }
            else
            {
                await producer.EnqueueAsync(record, Report, cancellation);
            }
        }

        await producer.FlushAsync(cancellation);
        if (failures > 10)
        {
            await context.Error.WriteLineAsync($"actorbroker: {failures} records were not delivered.", CancellationToken.None);
        }

        return failures == 0 ? ExitCode.Ok : ExitCode.Failed;

        void Report(DeliveryReport report)
        {
            if (report.Error is { } error)
            {
                if (Interlocked.Increment(ref failures) <= 10)
                {
                    context.Error.WriteLine($"actorbroker: a record was not delivered: {ErrorText.Of(error)}");
                }
            }
            else if (arguments.GetValue(json))
            {
                lock (context)
                {
                    var stored = report.Metadata!;
                    context.JsonLine(
                        new { stored.Partition.Topic, stored.Partition.Partition, stored.Offset, Timestamp = stored.TimestampMs });
                }
            }
        }
    }

    private ProducerOptions Options(ParseResult arguments) => access.Settings(arguments)
        .With("acks", arguments.GetValue(acks))
        .With("compression.type", arguments.GetResult(compression) is null ? null : arguments.GetValue(compression) ?? "gzip")
        .With("batch.size", arguments.GetValue(batchSize)).Otherwise("batch.size", importBatchBytes ?? 16_384)
        .With("linger.ms", arguments.GetValue(linger)).Otherwise("linger.ms", context.InputIsTerminal ? 0 : 1_000)
        .With("max.block.ms", arguments.GetValue(maxBlock))
        .With("request.timeout.ms", arguments.GetValue(requestTimeout))
        .With("buffer.memory", arguments.GetValue(maxMemory))
        .With("retry.backoff.ms", arguments.GetValue(retryPause))
        .With("metadata.max.age.ms", arguments.GetValue(metadataAge))
        .With("send.buffer.bytes", arguments.GetValue(socketBuffer))
        .Producer();

    /// <summary>Reads <c>[headers TAB][key TAB]value</c>.</summary>
    /// <remarks>Its strings hold one byte in each character (Latin-1), so that bytes of any encoding are stored unchanged.</remarks>
    internal sealed class LineParser(ConsoleProperties properties, SchemaLineEncoder? encoder)
    {
        private readonly bool parsesKey = properties.Flag("parse.key");
        private readonly bool parsesHeaders = properties.Flag("parse.headers");
        private readonly bool ignoresErrors = properties.Flag("ignore.error");
        private readonly string keySeparator = AsBytes(properties.Text("key.separator", "\t"));
        private readonly string headersDelimiter = AsBytes(properties.Text("headers.delimiter", "\t"));
        private readonly string headersSeparator = AsBytes(properties.Text("headers.separator", ","));
        private readonly string headersKeySeparator = AsBytes(properties.Text("headers.key.separator", ":"));
        private readonly string? nullMarker = properties.Optional("null.marker") is { } marker ? AsBytes(marker) : null;
        private int number;

        /// <summary>Gets whether the user has said what the separators in a line mean.</summary>
        public bool SplitsLines => parsesKey || parsesHeaders;

        /// <summary>Returns null for a blank line between JSON records.</summary>
        public ProducerRecord? Parse(byte[] bytes, string topic, int? partition)
        {
            number++;
            var line = Encoding.Latin1.GetString(bytes);
            if (encoder is not null && string.IsNullOrWhiteSpace(line) && line != nullMarker)
            {
                return null;
            }

            RecordHeader[]? headers = null;
            if (parsesHeaders && Cut(ref line, headersDelimiter, "headers.delimiter") is { } headerText && headerText != nullMarker)
            {
                headers = [.. headerText.Split(headersSeparator).Select(Header)];
            }

            var key = parsesKey ? Cut(ref line, keySeparator, "key.separator") : null;
            var record = new ProducerRecord(topic, Bytes(key), Bytes(line), partition, Headers: headers);
            return encoder?.Encode(record, number) ?? record;
        }

        private string? Cut(ref string line, string separator, string property)
        {
            var at = line.IndexOf(separator, StringComparison.Ordinal);
            if (at < 0)
            {
                return ignoresErrors ? null
                    : throw new CommandException($"line {number}: there is no {property} in \"{TextInput.Excerpt(AsText(line))}\".");
            }

            var head = line[..at];
            line = line[(at + separator.Length)..];
            return head;
        }

        private RecordHeader Header(string text)
        {
            var at = text.IndexOf(headersKeySeparator, StringComparison.Ordinal);
            if (at < 0 && !ignoresErrors)
            {
                throw new CommandException($"line {number}: there is no headers.key.separator in the header \"{AsText(text)}\".");
            }

            return at < 0 ? new RecordHeader(AsText(text), null)
                : new RecordHeader(AsText(text[..at]), Bytes(text[(at + headersKeySeparator.Length)..]));
        }

        // The cast keeps null from becoming an empty array, which a null byte[] would turn into.
        private ReadOnlyMemory<byte>? Bytes(string? text) =>
            text is null || text == nullMarker ? null : (ReadOnlyMemory<byte>?)Encoding.Latin1.GetBytes(text);

        private static string AsBytes(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

        private static string AsText(string bytes) => TextInput.Decode(Encoding.Latin1.GetBytes(bytes));
    }
}
