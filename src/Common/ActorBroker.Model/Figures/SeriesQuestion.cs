namespace ActorBroker.Model.Figures;

/// <summary>Which part of the history is wanted.</summary>
/// <param name="Subjects"><c>node</c>, <c>topic/orders</c>, <c>group/readers</c>.</param>
/// <param name="FromMs">Where the first step begins, since 1970.</param>
/// <param name="StepMs">The length of a step; each has the mean of what was measured in it.</param>
/// <param name="Count">Steps.</param>
public sealed record SeriesQuestion(IReadOnlyList<string> Subjects, long FromMs, long StepMs, int Count);

/// <summary>One metric of a subject over time.</summary>
/// <param name="Values">One for each step; null where nothing was measured.</param>
public sealed record SeriesPoints(string Subject, string Metric, IReadOnlyList<float?> Values);

/// <summary>A value to remember.</summary>
public sealed record SeriesSample(string Subject, string Metric, double Value);
