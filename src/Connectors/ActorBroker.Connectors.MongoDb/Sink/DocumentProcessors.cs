using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.MongoDb.Bson;
using MongoDB.Bson;

namespace ActorBroker.Connectors.MongoDb.Sink;

/// <summary>Creates the steps of <c>post.processor.chain</c>, other than the one that adds the id.</summary>
internal static class DocumentProcessors
{
    public static Action<SinkDocuments> Create(string name, MongoSinkOptions options)
    {
        var isAllowList = name.StartsWith("Allow", StringComparison.Ordinal) || name.StartsWith("White", StringComparison.Ordinal);
        return name switch
        {
            "KafkaMetaAdder" => AddPosition,
            "NullFieldValueRemover" => static record => DocumentWrites.RemoveNulls(record.Value ?? []),
            "RenameByMapping" => RenameByMapping(options.RenameMappings),
            "RenameByRegExp" or "RenameByRegex" => RenameByPatterns(options.RenamePatterns),
            _ when name.EndsWith("KeyProjector", StringComparison.Ordinal) => ProjectKey(new(isAllowList, options.KeyFields)),
            _ => ProjectValue(new(isAllowList, options.ValueFields)),
        };

        static Action<SinkDocuments> ProjectKey(DocumentProjection projection) => record => projection.Apply(record.Key ?? []);

        static Action<SinkDocuments> ProjectValue(DocumentProjection projection) => record =>
            projection.Apply(record.Value ?? [], keepsId: true);
    }

    /// <summary>Returns the step that turns milliseconds or text in the time field into a date.</summary>
    public static Action<SinkDocuments> ConvertTime(MongoSinkOptions options)
    {
        // A pattern with optional sections is a variant of the Java sink's default, which describes ISO 8601.
        JavaDateFormat? format;
        try
        {
            format = options.TimeFormat.Length == 0 || options.TimeFormat.Contains('[') ? null : new(options.TimeFormat);
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            throw new PluginSettingsException("timeseries.timefield.auto.convert.date.format", error.Message);
        }

        return record =>
        {
            if (record.Value?.GetValue(options.TimeField, null) is { IsBsonDateTime: false } time)
            {
                record.Value[options.TimeField] = new BsonDateTime(MillisecondsOf(time)
                    ?? throw new ConnectDataException(
                        $"The field {options.TimeField} is neither milliseconds nor a date in the expected format."));
            }
        };

        // A pattern reads SSSSSS as milliseconds here, so ISO 8601 comes first.
        long? MillisecondsOf(BsonValue time) => time switch
        {
            BsonInt32 or BsonInt64 or BsonDouble => time.ToInt64(),
            BsonString { Value: [_, _, _, _, '-', _, _, '-', ..] text } when options.TimeFormat is "" or ['y', 'y', 'y', 'y', '-', 'M', ..]
                && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var parsed) =>
                parsed.ToUnixTimeMilliseconds(),
            BsonString text when format is not null && format.TryParse(text.Value, out var ms) => ms,
            _ => null,
        };
    }

    private static void AddPosition(SinkDocuments documents)
    {
        var (record, origin, offset) = documents.Record;
        documents.Value?.Set("topic-partition-offset", $"{record.Topic}-{origin.Partition}-{offset}");
        if (record.Timestamp is { } timestamp)
        {
            documents.Value?.Set("CREATE_TIME", timestamp);
        }
    }

    private static Action<SinkDocuments> RenameByMapping(string json)
    {
        const string Setting = "field.renamer.mapping";
        Dictionary<string, string> names = [];
        foreach (var entry in BsonCodec.ParseListSetting(Setting, json))
        {
            names[Member(Setting, entry, "oldName")] = Member(Setting, entry, "newName");
        }

        var usesKey = names.Keys.Any(static path => path.StartsWith("key.", StringComparison.Ordinal));
        return Rename(usesKey, (path, name) => names.GetValueOrDefault($"{path}.{name}", name));
    }

    private static Action<SinkDocuments> RenameByPatterns(string json)
    {
        const string Setting = "field.renamer.regexp";
        var rules = Array.ConvertAll(BsonCodec.ParseListSetting(Setting, json), static entry => (
            Paths: JavaRegex.FromSetting(Setting, Member(Setting, entry, "regexp")),
            Pattern: JavaRegex.FromSetting(Setting, Member(Setting, entry, "pattern")),
            Replacement: Member(Setting, entry, "replace")));
        return Rename(usesKey: false, (path, name) => rules.Aggregate(
            name, (renamed, rule) => rule.Paths.IsMatch($"{path}.{name}") ? rule.Pattern.ReplaceAll(renamed, rule.Replacement) : renamed));
    }

    private static string Member(string setting, BsonDocument entry, string name) =>
        (entry.GetValue(name, null) as BsonString)?.Value
            ?? throw new PluginSettingsException(setting, $"Each entry needs the string {name}.");

    /// <param name="usesKey">Whether a key that is plain text must be a document. Other keys are renamed if they have fields.</param>
    private static Action<SinkDocuments> Rename(bool usesKey, Func<string, string, string> rename)
    {
        return record =>
        {
            if (usesKey || record.Record.Record.Key.Value is ConnectStruct or ConnectMap
                || record.Record.Record.Key.Value is string and ['{', ..])
            {
                Visit("key", record.Key ?? []);
            }

            Visit("value", record.Value ?? []);
        };

        void Visit(string path, BsonDocument document)
        {
            var fields = document.Select(field => (Old: field.Name, New: rename(path, field.Name), field.Value)).ToList();
            document.Clear();
            foreach (var (old, name, value) in fields.OrderBy(static field => field.Old != field.New))
            {
                document[name] = document.Contains(name)
                    ? throw new ConnectDataException($"Failed to rename {path}.{old}: the document already has a field named {name}.")
                    : value;
                if (value is BsonDocument nested)
                {
                    Visit($"{path}.{name}", nested);
                }
            }
        }
    }
}
