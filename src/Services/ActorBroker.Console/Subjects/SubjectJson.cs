using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Subjects;

/// <summary>A subject and its latest version.</summary>
/// <param name="Versions">The number of live versions.</param>
/// <param name="Deleted">Whether all versions are soft-deleted.</param>
internal sealed record SubjectRow(string Subject, string SchemaType, int Version, int Id, int Versions, bool Deleted);

/// <param name="Complete">Whether every partition that the user may read was sampled.</param>
internal sealed record SubjectUsage(IReadOnlyList<SubjectTopic> Topics, bool Complete);

/// <param name="ByName">Whether the subject is the topic's name followed by <c>-key</c> or <c>-value</c>.</param>
/// <param name="Versions">The versions that the sampled records use.</param>
internal sealed record SubjectTopic(string Topic, bool ByName, IReadOnlyList<int> Versions);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SubjectRow[]))]
[JsonSerializable(typeof(SubjectUsage))]
internal sealed partial class SubjectJson : JsonSerializerContext;
