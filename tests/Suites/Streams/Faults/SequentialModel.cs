namespace StreamsSuite;

internal sealed record InputEvent(int Customer, long Id, long TimeMs);

/// <summary>Computes the expected output from the complete input, without the library. A result is "key=value".</summary>
internal sealed class SequentialModel(List<InputEvent> orders, List<InputEvent> payments)
{
    private readonly List<(InputEvent Order, InputEvent Payment)> matches =
    [
        .. from order in orders
           from shift in (int[])[-1, 0, 1]
           join payment in payments
               on (order.Customer, (order.TimeMs / FaultTopology.JoinMs) + shift)
               equals (payment.Customer, payment.TimeMs / FaultTopology.JoinMs)
           where Math.Abs(order.TimeMs - payment.TimeMs) <= FaultTopology.JoinMs
           select (order, payment),
    ];

    public List<string> Pairs => field ??= matches.ConvertAll(static pair => $"{pair.Order.Customer}={pair.Order.Id}+{pair.Payment.Id}");

    public List<string> Totals => field ??=
    [
        .. matches
            .CountBy(static pair => WindowOf(pair.Order.Customer % FaultTopology.Regions, Math.Max(pair.Order.TimeMs, pair.Payment.TimeMs)))
            .Select(static window => $"{window.Key}={window.Value}"),
    ];

    public List<string> Baskets => field ??=
    [
        .. orders.GroupBy(static order => WindowOf(order.Customer, order.TimeMs), static order => order.Id)
            .Select(static window => $"{window.Key}={string.Join(',', window)}"),
    ];

    private static string WindowOf(int key, long timeMs) => $"{key}@{timeMs - (timeMs % FaultTopology.WindowMs)}";
}
