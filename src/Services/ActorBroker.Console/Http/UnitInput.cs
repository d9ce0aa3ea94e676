using System.Diagnostics.CodeAnalysis;
using ActorBroker.Hocon;

namespace ActorBroker.WebConsole.Http;

/// <summary>Reads the values of settings and quotas, which may have units.</summary>
internal static class UnitInput
{
    /// <inheritdoc cref="HoconUnits.ToPlainNumber"/>
    /// <exception cref="ProblemException">The unit does not fit the setting.</exception>
    [return: NotNullIfNotNull(nameof(value))]
    public static string? Read(string name, string? value)
    {
        try
        {
            return value is null ? null : HoconUnits.ToPlainNumber(name, value);
        }
        catch (FormatException error)
        {
            throw ProblemException.BadInput(error.Message);
        }
    }
}
