using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Http;

/// <summary>What a change would destroy.</summary>
/// <param name="Consequences">Sentences for the user; empty if the change destroys nothing.</param>
internal sealed record ChangePreview(IReadOnlyList<string> Consequences);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(ChangePreview))]
internal sealed partial class PreviewJson : JsonSerializerContext;
