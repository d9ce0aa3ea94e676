using ActorBroker.Model.Configs;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Keeps schema validation off while the cluster has a broker that would ignore it.</summary>
internal static class SchemaValidationSupport
{
    /// <summary>The first release that validates is also the first that reports this level. The level need not be finalised.</summary>
    private const short FirstLevel = MetadataLevel.ControllerUnregistration;

    public static string? ProblemOf(ClusterImage image, string name, string? value) =>
        SchemaValidation.IsEnabledBy(name, value)
        && FeatureDecisions.ProblemOfBrokers(image, Feature.MetadataVersion, FirstLevel) is { } problem
            ? $"Cannot enable {name}: {problem}."
            : null;
}
