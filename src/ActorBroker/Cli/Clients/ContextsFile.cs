using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Model.Text;
using ActorBroker.Storage.Files;

namespace ActorBroker.Cli.Clients;

/// <summary>A name for a cluster and the way to log in to it. It holds no secrets.</summary>
/// <param name="CommandConfig">The full path of a properties file, or null.</param>
internal sealed record ClusterContext(string BootstrapServer, string? CommandConfig = null);

/// <summary>The user's contexts, in contexts.json.</summary>
internal sealed record ContextsFile(string? Current = null)
{
    public const string NameVariable = "ACTORBROKER_CONTEXT";
    public const string DirectoryVariable = "ACTORBROKER_CONFIG_DIR";

    [JsonRequired]
    public SortedDictionary<string, ClusterContext> Contexts { get; init; } = new(StringComparer.Ordinal);

    /// <exception cref="CommandException">The file is damaged.</exception>
    public static ContextsFile Read(CommandContext context)
    {
        var path = PathOf(context);
        try
        {
            var text = File.Exists(path) ? TextInput.ReadText(path) : "";
            var file = string.IsNullOrWhiteSpace(text) ? new() : JsonSerializer.Deserialize(text, ContextsJson.Default.ContextsFile);
            return file is null || file.Contexts.Values.Any(static one => one is null) ? throw new JsonException() : file;
        }
        catch (JsonException error)
        {
            throw new CommandException(
                $"{path}, line {error.LineNumber + 1 ?? 1}: this is not a valid list of contexts. Correct the file, or delete it.");
        }
    }

    /// <exception cref="CommandException">The context does not exist.</exception>
    public ClusterContext Get(string name) => Contexts.GetValueOrDefault(name) ?? throw CommandException.Usage(
        $"context '{TextInput.Excerpt(name)}' does not exist. "
        + (Contexts.Count == 0
            ? "Add one with 'actorbroker contexts set NAME -b HOST:PORT'."
            : $"Use {string.Join(", ", Contexts.Keys)}."));

    public void Write(CommandContext context)
    {
        var path = PathOf(context);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        AtomicFile.WriteText(
            RealFileSystem.Instance, path, JsonSerializer.Serialize(this, ContextsJson.Default.ContextsFile) + "\n", sync: true);
    }

    private static string PathOf(CommandContext context) => Path.GetFullPath(Path.Combine(
        context.FindVariable(DirectoryVariable) is { Length: > 0 } directory
            ? directory
            : Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData, Environment.SpecialFolderOption.DoNotVerify),
                "actorbroker"),
        "contexts.json"));
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, AllowTrailingCommas = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ContextsFile))]
internal sealed partial class ContextsJson : JsonSerializerContext;
