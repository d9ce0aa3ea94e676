namespace ActorBroker.Node.Workers;

/// <summary>
/// Spreads units with names such as <c>task/orders/0</c>. Each category (<c>task</c>) is balanced separately, and
/// siblings (<c>task/orders</c>) are kept apart where the balance allows it.
/// </summary>
internal static class WorkSpread
{
    /// <summary>Returns a sort key; the unit belongs on the worker with the lowest.</summary>
    public static (int Category, int Siblings, int Total) LoadFor(string unit, IReadOnlyCollection<string> hosted)
    {
        var (category, parent) = (CategoryOf(unit), ParentOf(unit));
        return (hosted.Count(other => CategoryOf(other) == category), hosted.Count(other => ParentOf(other) == parent), hosted.Count);
    }

    /// <summary>Returns the fewest units that must move for the workers to differ by at most one in each category.</summary>
    public static IEnumerable<string> Surplus(IReadOnlyCollection<IEnumerable<string>> workers) =>
        from category in workers.SelectMany(static hosted => hosted).CountBy(CategoryOf)
        from worker in workers.Select(hosted => hosted.Where(unit => CategoryOf(unit) == category.Key).ToList())
            .OrderByDescending(static hosted => (hosted.Count, hosted.DistinctBy(ParentOf).Count())).Index()
        let share = (category.Value / workers.Count) + (worker.Index < category.Value % workers.Count ? 1 : 0)
        from unit in InterleaveSiblings(worker.Item).Skip(share)
        select unit;

    private static IEnumerable<string> InterleaveSiblings(IEnumerable<string> units) => units.GroupBy(ParentOf)
        .SelectMany(static siblings => siblings.Index()).OrderBy(static unit => unit.Index).Select(static unit => unit.Item);

    private static string CategoryOf(string unit) => unit[..(unit.IndexOf('/', StringComparison.Ordinal) + 1)];

    private static string ParentOf(string unit) => unit[..(unit.LastIndexOf('/') + 1)];
}
