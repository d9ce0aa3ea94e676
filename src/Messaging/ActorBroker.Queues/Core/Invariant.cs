using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace ActorBroker.Queues.Core;

/// <summary>Checks the invariants of the cores, also in release builds.</summary>
internal static class Invariant
{
    /// <exception cref="InvalidOperationException">The condition is false. The queue stops, and loads what is stored.</exception>
    public static void Check([DoesNotReturnIf(false)] bool condition, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        if (!condition)
        {
            Fail(text);
        }
    }

    [DoesNotReturn]
    private static void Fail(string text) => throw new InvalidOperationException($"A queue has violated its invariant: {text}");
}
