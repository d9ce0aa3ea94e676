using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace ActorBroker.Model;

/// <summary>
/// Checks the invariants of the cores, also in release builds. Only a bug may violate an invariant: whatever a client, a
/// peer, an earlier release or a damaged disk can cause is input, and is handled as an error.
/// </summary>
internal static class Invariant
{
    /// <exception cref="InvariantViolationException">The condition is false.</exception>
    public static void Check([DoesNotReturnIf(false)] bool condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        if (!condition)
        {
            Fail(text);
        }
    }

    [DoesNotReturn]
    private static void Fail(string text) => throw new InvariantViolationException(text);
}

/// <summary>A core has found its own state to be wrong. Its supervisor discards the state, and loads what is stored.</summary>
internal sealed class InvariantViolationException(string condition) : InvalidOperationException($"An invariant is violated: {condition}");
