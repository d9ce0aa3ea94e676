using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connect.Serdes;
using ActorBroker.Connectors.Datagen.Generators;
using ActorBroker.Connectors.Datagen.QuickStarts;
using ActorBroker.Schemas;
using static ActorBroker.Connectors.Datagen.DatagenOptions;

namespace ActorBroker.Connectors.Datagen;

/// <summary>
/// Generates the keys and values of one schema. A value is generated in Avro's binary encoding and then decoded, so it maps to Connect's
/// types exactly as it does in AvroConverter. Not thread-safe.
/// </summary>
internal sealed class DatagenSchema
{
    private readonly ValueGenerator generator;
    private readonly ConnectAvroReader reader;
    private readonly int keyIndex;
    private readonly ConnectSchema keySchema;

    private DatagenSchema(string text, string keyField, GeneratorCompiler compiler)
    {
        var avro = AvroSchema.Parse(new(text));
        reader = new(avro, new());
        (generator, Counters) = (compiler.CompileRoot(avro.Root), compiler.Counters);
        keyIndex = avro.Root.Kind == AvroKind.Record ? reader.Schema?.IndexOf(keyField) ?? -1 : -1;
        keySchema = keyIndex >= 0 ? WithoutDefault(reader.Schema!.Fields[keyIndex].Schema)
            : keyField.Length == 0 ? ConnectSchema.String.Optional()
            : throw new PluginSettingsException(
                KeySetting, $"The schema has no field {keyField}. Its fields are [{string.Join(", ", avro.Root.Fields.Keys)}].");
    }

    public IReadOnlyList<IterationCounter> Counters { get; }

    /// <exception cref="PluginSettingsException">The settings do not give exactly one schema, or no record can be generated.</exception>
    public static DatagenSchema Load(DatagenOptions options, PluginContext context)
    {
        var setting = SourceOf(options);
        var files = new DatagenFiles(context, setting);
        try
        {
            var quickStart = setting == QuickStartSetting ? QuickStart.Named(options.QuickStart) : null;
            var text = quickStart?.Text ?? (setting == TextSetting ? options.SchemaText : ReadSchema(files, options.SchemaFile));
            var keyField = options.KeyField.Length > 0 ? options.KeyField : quickStart?.KeyField ?? "";
            var schema = new DatagenSchema(text, keyField, new(files, warning => context.WarnAboutSetting(setting, warning)));

            // Most schemas that exceed a limit do so with their first record.
            schema.Generate(new(context.Time, timeoutMs: null));
            return schema;
        }
        catch (Exception error) when (error is FormatException or ConnectDataException)
        {
            throw new PluginSettingsException(setting, $"Cannot generate records from {setting}: {error.Message.TrimEnd('.')}.");
        }
    }

    /// <exception cref="ConnectDataException">The record exceeds a limit.</exception>
    public (ConnectData Key, ConnectData Value) Generate(GenerationState state)
    {
        state.StartRecord();
        generator(state);
        var value = reader.Read(state.FinishRecord());
        var key = keyIndex < 0 ? null : ((ConnectStruct)value.Value!).Values[keyIndex];
        return (new(keySchema, key is ConnectStruct fields ? new ConnectStruct(keySchema, fields.Values.ToArray()) : key), value);
    }

    private static string SourceOf(DatagenOptions options)
    {
        (string Name, string Value)[] sources =
            [(QuickStartSetting, options.QuickStart), (TextSetting, options.SchemaText), (FileSetting, options.SchemaFile)];
        var given = Array.FindAll(sources, static source => source.Value.Length > 0);
        var errors = (given is [] ? sources : given).Select(static source =>
            new PluginSettingError(source.Name, $"Set exactly one of {QuickStartSetting}, {TextSetting} and {FileSetting}."));
        return given is [var only] ? only.Name : throw new PluginSettingsException([.. errors]);
    }

    private static string ReadSchema(DatagenFiles files, string path)
    {
        try
        {
            return Encoding.UTF8.GetString(files.Read(path));
        }
        catch (PluginSettingsException) when (QuickStart.OfFile(path) is { } bundled)
        {
            return bundled.Text;
        }
    }

    /// <summary>The default belongs to the field, and would replace a null key.</summary>
    private static ConnectSchema WithoutDefault(ConnectSchema field) => field.Resolved with
    {
        IsOptional = field.IsOptional,
        Default = null,
        Parameters = field.Resolved.Parameters.RemoveAll(static parameter => parameter.Key == ConnectAvroNames.FieldDefault),
    };
}
