# Draws the first table of results/etcd.md. Run it with make plots.
set terminal svg size 820,340 font "sans-serif,12" background rgb "white"
set output "results/etcd.svg"
set datafile separator "|"
set style data histogram
set style fill solid
set logscale y
set yrange [100:*]
set ylabel "requests per second (logarithmic)"
set key top left reverse Left
set grid ytics
set xtics scale 0
set xrange [-0.6:4.6]
set bmargin 3.5
label(s) = trim(s[1:strstrt(s, " at ")]) . "\n" . trim(s[strstrt(s, " at "):])
table = "< grep -A 6 '^| Requests per second' results/etcd.md | tail -n 5"
plot table using 3:xtic(label(strcol(2))) title "maelraft, stream" linecolor rgb "#1b6f4a", \
	"" using 4 title "etcd, gRPC" linecolor rgb "#2b62a8", \
	"" using 5 title "maelraft, HTTP" linecolor rgb "#86c5a5", \
	"" using 6 title "etcd, HTTP gateway" linecolor rgb "#9cbbe3"
