using System.Collections.Concurrent;
using System.Diagnostics.Metrics;

namespace Gossip.TestSupport;

/// <summary>
/// Listens to instruments, as any user of a meter can. For each series it keeps the sum of a counter, the number of a histogram's
/// measurements, or the latest value of an observable instrument. Thread-safe.
/// </summary>
internal sealed class MetricRecorder : IDisposable
{
    private readonly MeterListener _listener = new();
    private readonly ConcurrentQueue<Instrument> _instruments = new();
    private readonly Action<RecordedMeasurement>? _onMeasured;

    // Guarded by itself.
    private readonly Dictionary<string, RecordedMeasurement> _series = [];

    /// <summary>Starts to listen.</summary>
    /// <param name="selects">To which instruments. Other tests run nodes of their own at the same time.</param>
    /// <param name="onMeasured">Gets each measurement, on the thread that makes it.</param>
    public MetricRecorder(Func<Instrument, bool> selects, Action<RecordedMeasurement>? onMeasured = null)
    {
        _onMeasured = onMeasured;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (selects(instrument))
            {
                _instruments.Enqueue(instrument);
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags));
        _listener.Start();
    }

    /// <summary>The selected instruments, also those that have measured nothing.</summary>
    public IEnumerable<Instrument> Instruments => _instruments;

    /// <summary>The sum of all series.</summary>
    public double Total => Read().Sum(series => series.Value);

    /// <summary>The present value of a series, or 0 if it has none.</summary>
    /// <param name="series">As in <see cref="RecordedMeasurement.Series"/>.</param>
    public double this[string series]
    {
        get
        {
            Observe();
            lock (_series)
            {
                return _series.GetValueOrDefault(series)?.Value ?? 0;
            }
        }
    }

    /// <summary>Listens to the instruments of one node.</summary>
    /// <param name="node">Its name. No node of another test may have the same.</param>
    /// <param name="name">The name of one instrument, or else it listens to all.</param>
    /// <param name="onMeasured">Gets each measurement, on the thread that makes it.</param>
    public static MetricRecorder OfNode(string node, string? name = null, Action<RecordedMeasurement>? onMeasured = null) =>
        new(instrument => IsOfNode(instrument, node) && (name is null || instrument.Name == name), onMeasured);

    /// <summary>Listens to the instruments that one node has in one meter.</summary>
    public static MetricRecorder OfMeter(string meter, string node, Action<RecordedMeasurement>? onMeasured = null) =>
        new(instrument => instrument.Meter.Name == meter && IsOfNode(instrument, node), onMeasured);

    /// <summary>Returns the sum of an instrument's series: of all, or of those with a reason.</summary>
    public double Sum(string name, string? reason = null) => Read()
        .Where(series => series.Instrument.Name == name)
        .Where(series => reason is null || series.Tag("gossip.reason") == reason)
        .Sum(series => series.Value);

    /// <summary>Asks the observable instruments for their values. Each way to read a value does this first.</summary>
    public void Observe() => _listener.RecordObservableInstruments();

    public void Dispose() => _listener.Dispose();

    private static bool IsOfNode(Instrument instrument, string node) => instrument.Meter.Tags?.Contains(new("gossip.node", node)) == true;

    private RecordedMeasurement[] Read()
    {
        Observe();
        lock (_series)
        {
            return [.. _series.Values];
        }
    }

    private void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var measurement = new RecordedMeasurement(instrument, value, tags.ToArray());
        string series = measurement.Series;
        lock (_series)
        {
            double before = _series.GetValueOrDefault(series)?.Value ?? 0;
            double added = instrument is Histogram<double> ? 1 : value;
            _series[series] = measurement with { Value = instrument.IsObservable ? value : before + added };
        }

        _onMeasured?.Invoke(measurement);
    }
}
