using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Decisions;

/// <summary>Preconditions that several decisions share. Each throws a <see cref="RegistryRejection"/>.</summary>
internal static class RegistryGuards
{
    private const int MaxSubjectLength = 2048;
    private const int MaxContractEntries = 10_000;

    public static void RequireWritable(RegistryState state, SubjectName scope)
    {
        if (state.ModeOf(scope) is SubjectMode.ReadOnly or SubjectMode.ReadOnlyOverride)
        {
            var name = scope.Name == "" ? $"Context '{scope.Context}'" : $"Subject '{scope}'";
            throw new RegistryRejection(RegistryCode.NotPermitted, $"{name} is in read-only mode. Set its mode to READWRITE first.");
        }
    }

    public static void RequireValidName(SubjectName subject, bool allowContext)
    {
        var problem = subject switch
        {
            { Full.Length: > MaxSubjectLength } => $"it is longer than {MaxSubjectLength} characters",
            _ when subject.Full.Any(char.IsControl) => "it contains a control character",
            { Name: "" } when !allowContext => "it is empty",
            { Name: "__GLOBAL" or "__EMPTY" } or { Context: SubjectName.AnyContext } => "the name is reserved",
            { Context: SubjectName.GlobalContext, Name: not "" } => "the global context cannot have subjects",
            _ when SubjectName.Parse(subject.Name).IsQualified => "it names two contexts",
            _ => null,
        };
        if (problem is not null)
        {
            throw new RegistryRejection(RegistryCode.InvalidSubject, $"The subject '{subject}' is not valid: {problem}.");
        }
    }

    public static void RequireValid(SchemaMetadata? metadata, SchemaRuleSet? rules)
    {
        int?[] entries =
        [
            metadata?.Properties?.Count, metadata?.Sensitive?.Length, metadata?.Tags?.Sum(static tags => 1 + (tags.Value?.Length ?? 0)),
            rules?.AllRules().Sum(static rule => 1 + (rule?.Tags?.Length ?? 0) + (rule?.Params?.Count ?? 0)),
        ];
        if (entries.Sum() > MaxContractEntries)
        {
            throw new RegistryRejection(
                RegistryCode.TooLarge, $"The request is too large: its metadata and rules have more than {MaxContractEntries} entries.");
        }

        if (rules?.FindProblem() is { } problem)
        {
            throw new RegistryRejection(RegistryCode.InvalidRuleSet, $"Invalid rule set: {problem}.");
        }
    }

    public static void RequireSize(long bytes, int maxBytes)
    {
        if (bytes > maxBytes)
        {
            throw new RegistryRejection(
                RegistryCode.TooLarge, $"The request is too large: it needs more than {maxBytes} bytes (registry.max-schema-size).");
        }
    }
}
